package io.pekkoraft.testkit;

import io.pekkoraft.internal.store.EntityInventory;
import io.pekkoraft.internal.store.EventPage;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.Inspect;
import io.pekkoraft.internal.store.EventRequest.SaveSnapshot;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.SnapshotRecord;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.TestEvents;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;

/**
 * A workload that writes the entities that a {@link RepairOperator} repairs. It appends events and
 * saves snapshots and durable states, but never deletes anything. Like a persistent actor, it bases
 * each write on data that it has read earlier, and may send the write much later.
 */
final class RepairLoad {
  /** The id of Pekko's serializer for strings. */
  static final int STRING_SERIALIZER = 20;

  static final List<String> IDS = List.of("Cart|1", "Cart|2", "Cart|3", "Customer|1");

  private final Hosts hosts;
  private final RepairOracle oracle;
  private int lastText;
  private boolean isRunning;

  RepairLoad(Hosts hosts, RepairOracle oracle) {
    this.hosts = hosts;
    this.oracle = oracle;
  }

  void start(Duration longestPause) {
    isRunning = true;
    hosts.later(hosts.upTo(longestPause), () -> writeAnything(longestPause));
  }

  void stop() {
    isRunning = false;
  }

  private void writeAnything(Duration longestPause) {
    if (isRunning) {
      start(longestPause);
      var host = hosts.anyOf(hosts.all());
      var id = hosts.anyOf(IDS);
      switch (hosts.random().nextInt(6)) {
        case 0 -> saveState(host, id);
        case 1, 2 -> saveSnapshot(host, id, hosts.upTo(longestPause));
        default -> append(host, id);
      }
    }
  }

  String newText(String kind) {
    return kind + " " + ++lastText + ".";
  }

  private static long now(Host host) {
    return host.process().wallMicros() / 1000;
  }

  private CompletableFuture<Void> write(Host host, String text, EventRequest<?> request) {
    return host.ask(request).thenRun(() -> oracle.acknowledged(text));
  }

  CompletableFuture<Void> append(Host host, String id) {
    var text = newText("event");
    var writer = "writer " + lastText;
    var payload = StoredEntity.payloadOf(text);
    return host.ask(new Inspect(id))
        .thenCompose(entity -> {
          var event =
              new EventRecord(
                  entity.highest() + 1, now(host), writer, payload, "", Optional.empty(), Set.of());
          return write(host, text, new Append(id, entity.highest(), List.of(event)));
        });
  }

  CompletableFuture<Void> saveState(Host host, String id) {
    var text = newText("state");
    var writeId = StateRecord.MIGRATION_WRITE_ID + lastText;
    var payload = Optional.of(StoredEntity.payloadOf(text));
    return host.ask(new Inspect(id))
        .thenApply(
            it -> new StateRecord(it.summary().revision() + 1, now(host), writeId, payload, ""))
        .thenCompose(state -> write(host, text, new SaveState(id, state)));
  }

  /** Reads the events, and saves a snapshot of them after a delay. */
  CompletableFuture<Void> saveSnapshot(Host host, String id, Duration delay) {
    return host.ask(new Inspect(id))
        .thenCompose(entity ->
            host.ask(TestEvents.replay(id, 1))
                .thenCompose(page -> {
                  var delayed = new CompletableFuture<Void>();
                  if (!page.events().isEmpty()) {
                    hosts.later(delay, () -> delayed.complete(null));
                  }
                  return delayed.thenCompose(done -> saveSnapshot(host, entity, page));
                }));
  }

  private CompletableFuture<Void> saveSnapshot(Host host, EntityInventory entity, EventPage page) {
    var text =
        page.events().stream()
            .map(it -> StoredEntity.markOf(it.payload()))
            .collect(Collectors.joining("", newText("snapshot"), ""));
    var number = page.nextSequenceNr() - 1;
    var snapshot = new SnapshotRecord(number, now(host), StoredEntity.payloadOf(text));
    return write(host, text, new SaveSnapshot(entity.id(), snapshot, number, entity.repairedAt()));
  }
}
