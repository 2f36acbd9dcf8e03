package io.pekkoraft.internal.common.pekko;

import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentEnvelope;
import scala.collection.immutable.Seq;
import scala.jdk.javaapi.CollectionConverters;

/** If an event adapter throws, Pekko rejects the writes without passing them to the plugin. */
public abstract class RejectionAwareJournal extends UnorderedJournal {
  /** Called for each such write, in order, before its actor learns of the rejection. */
  protected abstract void onRejected(AtomicWrite write);

  @Override
  public final Seq<AtomicWrite> preparePersistentBatch(Seq<PersistentEnvelope> batch) {
    try {
      return super.preparePersistentBatch(batch);
    } catch (Throwable e) {
      for (var envelope : CollectionConverters.asJava(batch)) {
        if (envelope instanceof AtomicWrite write) {
          onRejected(write);
        }
      }
      throw e;
    }
  }
}
