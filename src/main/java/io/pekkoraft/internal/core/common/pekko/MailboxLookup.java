package io.pekkoraft.internal.core.common.pekko;

import org.apache.pekko.actor.ActorCell;
import org.apache.pekko.actor.ActorPath;
import org.apache.pekko.actor.ActorRefWithCell;
import org.apache.pekko.dispatch.Mailbox;

/**
 * Finds out which actor a dispatcher's task runs. In Pekko, the task that runs an actor is the
 * actor's mailbox, which is an internal class.
 *
 * <p>The library's event loop executor uses this class to run related actors on the same thread
 * (event loop), for example the actors of one Raft group.
 */
public final class MailboxLookup {
  private MailboxLookup() {}

  /**
   * Returns true if the task is a mailbox, which means that it runs an actor. {@link #actorPath}
   * and {@link #loopKey} accept only such tasks.
   */
  public static boolean isMailbox(Runnable task) {
    return task instanceof Mailbox;
  }

  public static ActorPath actorPath(Runnable mailbox) {
    return ((Mailbox) mailbox).actor().self().path();
  }

  /**
   * Returns an actor name of the form {@code name@group}. Actors that are named like this for the
   * same Raft group normally share an event loop; see {@link #loopKey}.
   */
  public static String nameInGroup(String name, String group) {
    return name + '@' + group;
  }

  /**
   * Returns the key that selects the event loop of an actor. Actors with the same key share an
   * event loop.
   *
   * <p>This method starts at the actor, and moves up from child to parent as long as the parent
   * uses the same dispatcher. The key is derived from the actor at which it stops. If that actor's
   * name {@linkplain #nameInGroup contains a group}, the key is the hash code of the group name.
   * Otherwise the key is that actor's uid.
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
