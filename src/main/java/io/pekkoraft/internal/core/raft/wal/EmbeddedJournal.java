package io.pekkoraft.internal.core.raft.wal;

import io.pekkoraft.internal.core.common.pekko.DirectJournal;
import io.pekkoraft.internal.core.common.pekko.ExclusiveActors;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.persistence.journal.Tagged;
import scala.concurrent.Future;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The Pekko Persistence journal plugin {@code pekko-raft.local-journal}, which stores events on the
 * node's local disk without replicating them. Raft peers use it by default, and the application's
 * own persistent actors can use it too. This class converts between Pekko's {@link PersistentRepr}
 * and {@link WalEvent}, and delegates reads and writes to the actor system's write-ahead log, the
 * {@link Wal}.
 */
final class EmbeddedJournal extends DirectJournal {
  /**
   * The prefix of the persistence ids of Raft peers. After the journal has recorded a loss of
   * acknowledged writes, the recovery of all other actors fails until an operator confirms that
   * they may continue with the remaining events ({@link WalExtension#acceptLoss}). Peers are exempt
   * from that rule, because they check {@link WalExtension#lastLoss} themselves.
   */
  private static final String REPLICATED_ID_PREFIX = "raft|";

  private final WalExtension extension = WalExtension.get(context().system());
  private final PayloadSerializer payloadSerializer = new PayloadSerializer(context().system());

  @Override
  protected CompletionStage<List<Optional<Exception>>> write(List<AtomicWrite> writes) {
    List<LogRecord> records = new ArrayList<>();
    List<Optional<Exception>> rejections = new ArrayList<>();
    for (AtomicWrite write : writes) {
      List<PersistentRepr> events = CollectionConverters.asJava(write.payload());
      try {
        List<LogRecord> ofWrite = new ArrayList<>();
        for (PersistentRepr event : events) {
          ofWrite.add(toRecord(event));
        }
        records.addAll(ofWrite);
        rejections.add(Optional.empty());
      } catch (Exception notSerializable) {
        rejectionMarkers(write).forEach(records::add);
        rejections.add(Optional.of(notSerializable));
      }
    }
    return extension.start(wal -> wal.append(records)).thenApply(written -> rejections);
  }

  /**
   * Refuses sharded entities and cluster singletons. A copy of the plugin under another id accepts
   * them, for a cluster that has only one node.
   */
  @Override
  protected Optional<String> whyRefused(String persistenceId, ActorRef actor) {
    if (persistenceId.startsWith(REPLICATED_ID_PREFIX)
        || !self().path().name().equals("pekko-raft.local-journal")
        || !ExclusiveActors.includes(actor)) {
      return Optional.empty();
    }
    return Optional.of(
        actor.path().toStringWithoutAddress()
            + " can move to another node, where it would start with no events, because"
            + " pekko-raft.local-journal is not replicated. Use the replicated journal (see"
            + " docs/journal/README.md). If the actor can only run on this node, keep its events"
            + " with the journal plugin id node-journal and this line:\n"
            + "node-journal = ${pekko-raft.local-journal}");
  }

  @Override
  protected CompletionStage<?> onRejected(List<AtomicWrite> writes) {
    var markers = writes.stream().flatMap(EmbeddedJournal::rejectionMarkers).toList();
    return extension.start(wal -> wal.append(markers));
  }

  /**
   * Returns the records that are stored in place of a rejected write. An actor that continues after
   * the rejection does not reuse the sequence numbers, and the log does not allow gaps.
   */
  private static Stream<LogRecord> rejectionMarkers(AtomicWrite write) {
    return CollectionConverters.asJava(write.payload()).stream()
        .map(event -> RecordFormat.rejected(event.persistenceId(), event.sequenceNr()));
  }

  @Override
  protected Future<Void> deleteMessagesTo(String persistenceId, long toSequenceNr) {
    return extension.use(wal -> wal.deleteThrough(persistenceId, toSequenceNr));
  }

  @Override
  protected Future<Void> replayMessages(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long max,
      Consumer<PersistentRepr> replay) {
    return extension.use(wal ->
        wal.replay(
            persistenceId,
            fromSequenceNr,
            toSequenceNr,
            max,
            stored -> replay.accept(toPersistentRepr(stored))));
  }

  @Override
  protected Future<Long> readHighestSequenceNr(String persistenceId, long fromSequenceNr) {
    // Check for lost writes here, because every recovery makes this call, even a recovery that
    // replays no events.
    return extension.use(wal -> {
      if (wal.hasUnacceptedLoss() && !persistenceId.startsWith(REPLICATED_ID_PREFIX)) {
        throw new WalException.Damaged(
            "the journal has lost acknowledged writes, possibly of persistence id ["
                + persistenceId
                + "]. To continue with the remaining events, stop the node and run"
                + " `pekko-raft recover --data DIR --actors`",
            null);
      }
      return wal.highestSequenceNr(persistenceId);
    });
  }

  private LogRecord toRecord(PersistentRepr event) {
    // Queries by tag are not supported, so only the payload of a tagged event is stored.
    Object payload = event.payload() instanceof Tagged tagged ? tagged.payload() : event.payload();
    return RecordFormat.event(
        new WalEvent(
            event.persistenceId(),
            event.sequenceNr(),
            event.timestamp(),
            event.writerUuid(),
            event.manifest(),
            payloadSerializer.serialize(payload),
            payloadSerializer.serialize(event.metadata())));
  }

  private PersistentRepr toPersistentRepr(WalEvent stored) {
    PersistentRepr event =
        PersistentRepr.apply(
                payloadSerializer.deserialize(stored.event()),
                stored.sequenceNr(),
                stored.persistenceId(),
                stored.adapterManifest(),
                false,
                null,
                stored.writer())
            .withTimestamp(stored.timestamp());
    return stored
        .metadata()
        .map(metadata -> event.withMetadata(payloadSerializer.deserialize(metadata)))
        .orElse(event);
  }
}
