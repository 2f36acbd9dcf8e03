package io.pekkoraft.internal.core.common.pekko;

import java.util.Optional;
import java.util.function.Consumer;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.japi.AsyncWriteJournal;
import scala.concurrent.Future;

/**
 * The base class of a journal plugin that runs on both Pekko 1 and Pekko 2. Each abstract method
 * has the contract of the corresponding method of {@link AsyncWriteJournal}.
 */
public abstract class PortableJournal extends AsyncWriteJournal implements Pekko2Journal {
  protected abstract Future<Iterable<Optional<Exception>>> writeMessages(
      Iterable<AtomicWrite> writes);

  protected abstract Future<Void> deleteMessagesTo(String persistenceId, long toSequenceNr);

  protected abstract Future<Void> replayMessages(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long max,
      Consumer<PersistentRepr> replay);

  protected abstract Future<Long> readHighestSequenceNr(String persistenceId, long fromSequenceNr);

  @Override
  public final PluginFuture<Iterable<Optional<Exception>>> doAsyncWriteMessages(
      Iterable<AtomicWrite> writes) {
    return PluginFuture.of(writeMessages(writes));
  }

  @Override
  public final PluginFuture<Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr) {
    return PluginFuture.of(deleteMessagesTo(persistenceId, toSequenceNr));
  }

  @Override
  public final PluginFuture<Void> doAsyncReplayMessages(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long max,
      Consumer<PersistentRepr> replay) {
    return PluginFuture.of(
        replayMessages(persistenceId, fromSequenceNr, toSequenceNr, max, replay));
  }

  @Override
  public final PluginFuture<Long> doAsyncReadHighestSequenceNr(
      String persistenceId, long fromSequenceNr) {
    return PluginFuture.of(readHighestSequenceNr(persistenceId, fromSequenceNr));
  }
}
