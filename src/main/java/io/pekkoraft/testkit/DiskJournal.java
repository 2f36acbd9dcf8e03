package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.common.pekko.PortableJournal;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.PersistentRepr;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializers;
import scala.concurrent.Future;
import scala.concurrent.Promise;
import scala.jdk.javaapi.CollectionConverters;

/**
 * The Pekko Persistence journal plugin of a simulated node, which stores the peer's events on the
 * node's simulated {@link Disk}. Events are serialized by their production serializers, so that a
 * simulated run also tests the stored format.
 */
final class DiskJournal extends PortableJournal {
  private final Node node =
      Objects.requireNonNull(World.currentNode(), "DiskJournal works only in a simulated node.");
  private final Serialization serialization = SerializationExtension.get(context().system());

  @Override
  protected Future<Iterable<Optional<Exception>>> writeMessages(Iterable<AtomicWrite> writes) {
    List<Disk.Record> records = new ArrayList<>();
    List<Optional<Exception>> noRejections = new ArrayList<>();
    for (AtomicWrite write : writes) {
      for (PersistentRepr event : CollectionConverters.asJava(write.payload())) {
        records.add(toRecord(event));
      }
      noRejections.add(Optional.empty());
    }
    Promise<Iterable<Optional<Exception>>> promise = Promise.apply();
    node.disk()
        .write(
            node,
            records,
            new Disk.WriteCallback() {
              @Override
              public void done() {
                promise.success(noRejections);
              }

              @Override
              public void failed(IOException reason) {
                promise.failure(reason);
              }
            });
    return promise.future();
  }

  private Disk.Record toRecord(PersistentRepr event) {
    var payload = event.payload();
    var serializer = serialization.findSerializerFor(payload);
    return new Disk.Record(
        event.persistenceId(),
        event.sequenceNr(),
        event.writerUuid(),
        payload,
        serializer.identifier(),
        Serializers.manifestFor(serializer, payload),
        serializer.toBinary(payload));
  }

  @Override
  protected Future<Void> deleteMessagesTo(String persistenceId, long toSequenceNr) {
    return afterDiskLatency(() -> {
      node.disk().deleteThrough(persistenceId, toSequenceNr);
      return null;
    });
  }

  @Override
  protected Future<Void> replayMessages(
      String persistenceId,
      long fromSequenceNr,
      long toSequenceNr,
      long max,
      Consumer<PersistentRepr> replay) {
    return afterDiskLatency(() -> {
      var events =
          node.disk().records(persistenceId).stream()
              .filter(r -> r.sequenceNr() >= fromSequenceNr && r.sequenceNr() <= toSequenceNr)
              .limit(max)
              .toList();
      node.countReplayedEvents(events.size());
      events.forEach(record -> replay.accept(toPersistentRepr(record)));
      return null;
    });
  }

  private PersistentRepr toPersistentRepr(Disk.Record record) {
    return PersistentRepr.apply(
        record.read(serialization),
        record.sequenceNr(),
        record.persistenceId(),
        "",
        false,
        null,
        record.writer());
  }

  @Override
  protected Future<Long> readHighestSequenceNr(String persistenceId, long fromSequenceNr) {
    return afterDiskLatency(() -> {
      var records = node.disk().records(persistenceId);
      return records.isEmpty() ? 0L : records.get(records.size() - 1).sequenceNr();
    });
  }

  private <T> Future<T> afterDiskLatency(Supplier<T> operation) {
    Promise<T> promise = Promise.apply();
    node.disk()
        .afterReadLatency(
            node,
            () -> {
              try {
                promise.success(operation.get());
              } catch (RuntimeException e) {
                promise.failure(e);
              }
            });
    return promise.future();
  }
}
