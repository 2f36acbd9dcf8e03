package io.pekkoraft.internal.common.pekko;

import org.apache.pekko.actor.ActorCell;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.dispatch.Mailbox;

/** Tells an executor which actor a task of its dispatcher runs. */
public final class Mailboxes {
  private Mailboxes() {}

  /** Whether the task runs an actor. The other methods accept only such tasks. */
  public static boolean isMailbox(Runnable task) {
    return task instanceof Mailbox;
  }

  public static ActorPath actorPath(Runnable mailbox) {
    return ((Mailbox) mailbox).actor().self().path();
  }

  /** The uid of the actor's topmost ancestor on the same dispatcher, or else its own. */
  public static int ancestorUid(Runnable mailbox) {
    var top = ((Mailbox) mailbox).actor();
    while (top.parent() instanceof ActorRefWithCell parent
        && parent.underlying() instanceof ActorCell cell
        && cell.dispatcher() == top.dispatcher()) {
      top = cell;
    }
    return top.self().path().uid();
  }
}
