package io.pekkoraft.internal.core.common.pekko;

import org.apache.pekko.actor.ActorCell;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.dispatch.Mailbox;

/** Tells an executor which actor a task of its dispatcher runs. */
public final class MailboxLookup {
  private MailboxLookup() {}

  /** Whether the task runs an actor. The other methods accept only such tasks. */
  public static boolean isMailbox(Runnable task) {
    return task instanceof Mailbox;
  }

  public static ActorPath actorPath(Runnable mailbox) {
    return ((Mailbox) mailbox).actor().self().path();
  }

  /** A name for an actor that shares its event loop with the other such actors of a group. */
  public static String nameInGroup(String name, String group) {
    return name + '@' + group;
  }

  /**
   * Actors with the same key share an event loop. It is that of the topmost ancestor on the same
   * dispatcher: the hash of the group in its {@link #nameInGroup name}, or else its uid.
   */
  public static int loopKey(Runnable mailbox) {
    var top = ((Mailbox) mailbox).actor();
    while (top.parent() instanceof ActorRefWithCell parent
        && parent.underlying() instanceof ActorCell cell
        && cell.dispatcher() == top.dispatcher()) {
      top = cell;
    }
    var path = top.self().path();
    var at = path.name().indexOf('@');
    return at < 0 ? path.uid() : path.name().substring(at + 1).hashCode();
  }
}
