package io.pekkoraft.testkit;

import io.pekkoraft.internal.core.common.util.Namespace;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Append;
import io.pekkoraft.internal.store.EventRequest.DeleteEntity;
import io.pekkoraft.internal.store.EventRequest.Describe;
import io.pekkoraft.internal.store.EventRequest.IdRequest;
import io.pekkoraft.internal.store.EventRequest.SaveState;
import io.pekkoraft.internal.store.StateRecord;
import io.pekkoraft.internal.store.client.PayloadCodec;
import io.pekkoraft.testkit.Activation.Delete;
import io.pekkoraft.testkit.Activation.Read;
import io.pekkoraft.testkit.Activation.Write;
import io.pekkoraft.testkit.Activation.WriteUnserializable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * One persistence id of an {@link EntityLoad}, to which the load sends random commands. This class
 * replaces Cluster Sharding, which needs the real Pekko Cluster: it starts the entity's actor on
 * some host, and starts a new actor when that actor has stopped or its cluster member is down.
 * Unlike Cluster Sharding, it deliberately lets some persistence ids have two actors at the same
 * time.
 */
final class ModelEntity {
  static final String TAG = "a";

  /** With it, few events exceed a batch: their write is staged, and their deletion needs sweeps. */
  private static final String LONG_TAG = "b".repeat(4000);

  private static final Write WITH_LONG_TAGS = new Write(20, 10);
  private static final Write STAGED = new Write(2, 20 << 10);
  private static final int LARGE_BYTES = 100 << 10;

  /** The name is also the entity type. */
  enum Kind {
    TYPED,
    CLASSIC,
    STATE
  }

  final Kind kind;
  final Namespace namespace;
  final String localId;

  /** With its namespace. */
  final String id;

  /** The readers of an entity that deletes nothing must get each of its events. */
  final boolean deletes;

  final boolean hasRivals;
  final EntityHistory history;

  private final EntityLoad load;
  private final Hosts hosts;
  private @Nullable Activation actor;
  private boolean isOperatorAtWork;

  /**
   * @param index the indexes from 0 to 23 give a mix of kinds, namespaces and habits
   */
  ModelEntity(int index, EntityLoad load) {
    this.load = load;
    this.hosts = load.hosts;
    this.kind = Kind.values()[index % 3];
    this.namespace = index % 5 == 0 ? EntityLoad.OTHER_NAMESPACE : Namespace.DEFAULT;
    this.localId = kind + "|" + index + "-" + hosts.random().nextInt(999);
    this.id = namespace.qualify(localId);
    this.deletes = index % 2 == 0;
    this.hasRivals = index % 4 == 1;
    this.history = new EntityHistory(hosts, id, kind != Kind.STATE);
  }

  static Set<String> tagsOf(Written event) {
    return event.padding().length == WITH_LONG_TAGS.bytes() ? Set.of(TAG, LONG_TAG) : Set.of(TAG);
  }

  String plugin(String name) {
    return EntityLoad.plugin(namespace, name);
  }

  /** Does nothing while a command is under way. */
  void act() {
    if (isBusy() || hosts.running().isEmpty()) {
      return;
    }
    if (actor == null || actor.isOver()) {
      actor = activate();
    }
    var random = hosts.random();
    var write = new Write(1 + random.nextInt(2), 20);
    switch (random.nextInt(60)) {
      case 0 -> actor.send(WITH_LONG_TAGS);
      case 1, 2 -> actor.send(new Write(1, kind == Kind.STATE ? LARGE_BYTES : 40 << 10));
      case 3, 4, 5, 6 ->
          actor.send(kind == Kind.CLASSIC ? new WriteUnserializable(random.nextBoolean()) : write);
      case 7, 8, 9, 10, 11, 12, 13, 14 ->
          actor.send(deletes ? new Delete(random.nextInt(3) == 0 ? LARGE_BYTES : 100) : write);
      case 15, 16, 17, 18 -> restartDuring(write);
      case 19, 20, 21 -> move(write);
      case 22, 23, 24 -> interfere(write);
      default -> actor.send(write);
    }
  }

  private Activation activate() {
    return new Activation(this, load, hosts.anyOf(hosts.running()));
  }

  /** The successor must wait for the write that is under way, or its own would conflict. */
  private void restartDuring(Write write) {
    var old = actor;
    old.send(hosts.random().nextInt(3) == 0 ? STAGED : write);
    hosts.later(
        Duration.ZERO,
        () ->
            old.stop()
                .thenRun(() -> {
                  if (actor == old && !isOperatorAtWork) {
                    actor = new Activation(this, load, old.host);
                    actor.send(write);
                  }
                }));
  }

  /** The last write waits for a deletion of the state, which the actor itself does not. */
  private void move(Write write) {
    var old = actor;
    old.send(write);
    old.whenIdle(old::stop);
  }

  /** An operator deletes the entity, or a second actor writes to it. */
  private void interfere(Write write) {
    if (deletes) {
      isOperatorAtWork = true;
      history.erasureBegins();
      actor.stop();
      erase();
    } else if (hasRivals) {
      var rival = activate();
      rival.send(write);
      rival.whenIdle(rival::stop);
    }
  }

  private void erase() {
    load.ask(
        new Describe(id),
        summary -> {
          if (summary.exists()) {
            load.ask(new DeleteEntity(id, summary.highestSequenceNr()), highest -> erase());
          } else {
            history.erased(kind == Kind.STATE ? summary.revision() : summary.highestSequenceNr());
            isOperatorAtWork = false;
          }
        });
  }

  /** Stores events or a state with the offsets of another journal, as {@code migrate} does. */
  void migrate(long firstOffset) {
    var codec = new PayloadCodec(hosts.host(1).process().system());
    var writes = next(Written.NOTHING, 1, new Write(kind == Kind.STATE ? 1 : 2, 20));
    var events =
        writes.stream()
            .map(it ->
                new EventRecord(
                    it.number(),
                    0,
                    "w",
                    codec.encodeAsync(it).join(),
                    "",
                    Optional.empty(),
                    Set.of(TAG)))
            .toList();
    IdRequest<?> request =
        kind == Kind.STATE
            ? new SaveState(
                id,
                new StateRecord(1, 1, 1, Optional.of(events.get(0).payload()), TAG),
                firstOffset)
            : Append.imported(id, events, List.of(firstOffset, firstOffset + 1));
    isOperatorAtWork = true;
    load.ask(
        request,
        done -> {
          writes.forEach(it -> history.stored(it.number(), it));
          isOperatorAtWork = false;
        });
  }

  /** The events of a write that follows a state, from the number {@code first} on. */
  List<Written> next(Written state, long first, Write write) {
    var events = new ArrayList<Written>();
    var last = first + write.events() - 1;
    for (var number = first; number <= last; number++) {
      var previous = number == first ? state.number() : number - 1;
      events.add(
          new Written(number, previous, load.nextNumber(), number == last, null)
              .withPadding(write.bytes()));
    }
    events.forEach(history::attempted);
    return events;
  }

  /** Lets a new actor recover, which checks all that the store has of the id. */
  void recover() {
    if (actor != null) {
      actor.stop();
    }
    actor = activate();
    actor.send(new Read());
  }

  boolean hasRecovered() {
    return actor.hasRecovered();
  }

  boolean isBusy() {
    return isOperatorAtWork || actor != null && actor.isBusy();
  }

  @Override
  public String toString() {
    return id;
  }
}
