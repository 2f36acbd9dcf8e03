package io.pekkoraft.internal.common.pekko;

import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.japi.pf.ReceiveBuilder;
import org.apache.pekko.persistence.journal.AsyncWriteJournal.Desequenced;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import scala.PartialFunction;
import scala.runtime.BoxedUnit;

/**
 * Gives Pekko 1.0 and 1.1 the effect of {@code write-response-global-order = off}. Their
 * resequencer holds each reply until the earlier writes of all actors have ended, so one group
 * without a quorum would stop all entities of a node.
 */
public abstract class UnorderedJournal extends AsyncWriteJournal {
  private final boolean hasSetting =
      context()
          .system()
          .settings()
          .config()
          .hasPath("pekko.persistence.journal-plugin-fallback.write-response-global-order");

  /** The getter of a private value of Pekko's trait. */
  @Override
  public final ActorRef org$apache$pekko$persistence$journal$AsyncWriteJournal$$resequencer() {
    return hasSetting
        ? super.org$apache$pekko$persistence$journal$AsyncWriteJournal$$resequencer()
        : self();
  }

  @Override
  public final PartialFunction<Object, BoxedUnit> receivePluginInternal() {
    return ReceiveBuilder.create()
        .match(Desequenced.class, reply -> reply.target().tell(reply.msg(), reply.sender()))
        .build()
        .onMessage();
  }
}
