package io.pekkoraft.internal.core.common.pekko;

import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;

/** The methods of a journal plugin as Pekko 2 declares them; see {@link PluginFuture}. */
interface Pekko2Journal {
  CompletionStage<Iterable<Optional<Exception>>> doAsyncWriteMessages(Iterable<AtomicWrite> writes);

  CompletionStage<Void> doAsyncDeleteMessagesTo(String persistenceId, long toSequenceNr);

  CompletionStage<Void> doAsyncReplayMessages(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long max,
      Consumer<PersistentRepr> replay);

  CompletionStage<Long> doAsyncReadHighestSequenceNr(String persistenceId, long fromSequenceNr);
}
