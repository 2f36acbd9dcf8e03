package io.pekkoraft.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.internal.cluster.placement.Placement;
import io.pekkoraft.internal.core.common.util.GroupLayout;
import io.pekkoraft.internal.ops.repair.CleanupScope;
import io.pekkoraft.internal.ops.repair.CleanupScope.Data;
import io.pekkoraft.internal.ops.repair.RepairOption;
import io.pekkoraft.internal.ops.repair.RepairReport.Change;
import io.pekkoraft.internal.store.EventRecord;
import io.pekkoraft.internal.store.EventRequest.Undelete;
import io.pekkoraft.internal.store.replica.Mutations;
import io.pekkoraft.internal.store.schema.InMemoryHandle;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Checks that a repair command changes exactly what its preview showed, atomically and on all
 * replicas. The oracle applies each committed batch to its own copy of the store, and compares each
 * entity before and after the batch.
 *
 * <p>{@link RepairLoad} never deletes data, so everything that a batch removes must be covered by a
 * {@link Permit}, which the operator obtains by confirming a preview. A command that fails keeps
 * its permit, because its request may still be in flight.
 */
final class RepairOracle {
  private static final Pattern EVENTS = Pattern.compile("delete events? (\\d+)(?: to (\\d+))?");
  private static final Pattern SNAPSHOTS =
      Pattern.compile("snapshots? (?:from )?(\\d+)(?: to (\\d+))?");

  private final Hosts hosts;
  private final GroupLayout layout;
  private final Map<Integer, InMemoryHandle> groups = new HashMap<>();
  private final Map<String, StoredEntity> entities = new TreeMap<>();
  private final List<Permit> permits = new ArrayList<>();
  private final Set<String> committedTexts = new HashSet<>();
  private final Set<String> removedTexts = new LinkedHashSet<>();

  /** The texts of each undeletion that the operator has sent. */
  private final List<Set<String>> undeletions = new ArrayList<>();

  /** The options that confirmed commands have had, by persistence id. They excuse some harm. */
  private final Map<String, Set<RepairOption>> usedOptions = new HashMap<>();

  /** What a confirmed command may remove from one entity. */
  static final class Permit {
    private final String id;
    private final String description;
    private final Set<StoredEntity.Item> named;
    private final Predicate<StoredEntity.Item> allowed;

    /** Whether the command must remove all that it names with one batch, or nothing. */
    private final boolean isAtomic;

    /** Whether a batch has removed something that no other permit covers. */
    private boolean wasUsed;

    private Permit(
        Change change,
        Set<StoredEntity.Item> named,
        Predicate<StoredEntity.Item> allowed,
        boolean isAtomic) {
      this.id = change.id();
      this.description = change.description();
      this.named = named;
      this.allowed = allowed;
      this.isAtomic = isAtomic;
    }

    @Override
    public String toString() {
      return id + ": " + description;
    }
  }

  RepairOracle(Hosts hosts, List<String> ids) {
    this.hosts = hosts;
    this.layout = new GroupLayout(hosts.groups());
    ids.forEach(id -> entities.put(id, StoredEntity.read(id, new InMemoryHandle())));
    hosts.commitOracle().onBatch(this::committed);
  }

  /** The entity after the last committed batch. */
  StoredEntity entity(String id) {
    return entities.get(id);
  }

  private void committed(int group, Mutations batch) {
    var handle = groups.computeIfAbsent(group, first -> new InMemoryHandle());
    handle.write(batch);
    for (var id : entities.keySet()) {
      if (layout.numberOfId(id) == group) {
        var after = StoredEntity.read(id, handle);
        var before = entities.put(id, after);
        if (!before.equals(after)) {
          check(id, before.items(), after);
        }
      }
    }
  }

  private void check(String id, Set<StoredEntity.Item> before, StoredEntity entity) {
    var after = entity.items();
    var added = after.stream().filter(it -> !before.contains(it)).toList();
    var removed =
        before.stream()
            .filter(it -> !after.contains(it) && !isOverwritten(it, added))
            .collect(Collectors.toCollection(LinkedHashSet::new));
    hosts.record(id + " gains " + added + " and loses " + removed);
    if (!removed.isEmpty()) {
      requirePermit(id, removed, after);
    }
    requireNewOrUndeleted(id, added);
    assertThat(entity.canRecover() || hasUsed(id, RepairOption.FORCE))
        .as("%s can recover from %s", id, after)
        .isTrue();
    assertThat(entity.hasOutdatedSnapshot() && !hasUsed(id, RepairOption.KEEP_SNAPSHOTS))
        .as("%s has a snapshot of a replaced event in %s", id, after)
        .isFalse();
  }

  /** The application itself overwrites its durable state, and may save a snapshot twice. */
  private static boolean isOverwritten(StoredEntity.Item item, List<StoredEntity.Item> added) {
    return item.kind() != StoredEntity.Kind.EVENT
        && added.stream().anyMatch(it -> it.kind() == item.kind() && it.number() == item.number());
  }

  private void requirePermit(
      String id, Set<StoredEntity.Item> removed, Set<StoredEntity.Item> remaining) {
    var covering =
        permits.stream()
            .filter(it -> it.id.equals(id) && removed.stream().allMatch(it.allowed))
            .filter(it -> !it.isAtomic || Collections.disjoint(it.named, remaining))
            .toList();
    assertThat(covering).as("the commands that remove %s of %s", removed, id).isNotEmpty();
    covering.get(0).wasUsed |= covering.size() == 1;
    removed.stream()
        .filter(it -> it.kind() != StoredEntity.Kind.SNAPSHOT)
        .forEach(it -> removedTexts.add(it.text()));
  }

  /**
   * A deleted event or state returns only together with all else that an undeletion has. A delayed
   * copy of the application's request may store a snapshot again, or anything after a reset.
   */
  private void requireNewOrUndeleted(String id, List<StoredEntity.Item> added) {
    var texts = added.stream().map(StoredEntity.Item::text).collect(Collectors.toSet());
    if (!Collections.disjoint(texts, removedTexts) && !hasUsed(id, RepairOption.RESET_NUMBERS)) {
      assertThat(undeletions).as("the undeletions that bring data of %s back", id).contains(texts);
    }
    committedTexts.addAll(texts);
  }

  private boolean hasUsed(String id, RepairOption option) {
    return usedOptions.getOrDefault(id, Set.of()).contains(option);
  }

  /** Requires that a payload whose write was acknowledged has been in the store. */
  void acknowledged(String text) {
    if (!committedTexts.contains(text)) {
      hosts.fail(text + " was acknowledged, but never stored.");
    }
  }

  /**
   * Reads the description of a deletion, as the operator does.
   *
   * @param previewed the entity at the time of the preview
   */
  Permit permitCleanup(Change change, StoredEntity previewed, CleanupScope cleanup) {
    var events = numbersIn(EVENTS, change.description());
    var snapshots = numbersIn(SNAPSHOTS, change.description());
    Predicate<StoredEntity.Item> isNamed =
        item ->
            switch (item.kind()) {
              case EVENT -> events.test(item.number());
              case SNAPSHOT -> snapshots.test(item.number());
              case STATE -> change.description().contains("the durable state");
            };
    var named = previewed.items().stream().filter(isNamed).collect(Collectors.toSet());
    // The application may save a named snapshot again, which is then still that snapshot.
    Predicate<StoredEntity.Item> allowed =
        item ->
            item.kind() == StoredEntity.Kind.SNAPSHOT ? isNamed.test(item) : named.contains(item);
    var isAtomic = cleanup.data() != Data.SNAPSHOTS;
    return add(new Permit(change, named, allowed, isAtomic), cleanup.options());
  }

  /** A replacement also deletes the snapshots that were saved after its preview. */
  Permit permitReplacement(Change change, EventRecord old, Set<RepairOption> options) {
    var event =
        new StoredEntity.Item(
            StoredEntity.Kind.EVENT, old.sequenceNr(), StoredEntity.textOf(old.payload()));
    Predicate<StoredEntity.Item> isDroppedSnapshot =
        item ->
            item.kind() == StoredEntity.Kind.SNAPSHOT
                && item.number() >= event.number()
                && !options.contains(RepairOption.KEEP_SNAPSHOTS);
    return add(
        new Permit(
            change, Set.of(event), isDroppedSnapshot.or(event::equals), /* isAtomic= */ false),
        options);
  }

  private Permit add(Permit permit, Set<RepairOption> options) {
    permits.add(permit);
    usedOptions.computeIfAbsent(permit.id, first -> new HashSet<>()).addAll(options);
    return permit;
  }

  private static Predicate<Long> numbersIn(Pattern range, String description) {
    var found = range.matcher(description);
    if (!found.find()) {
      return number -> false;
    }
    var from = Long.parseLong(found.group(1));
    var to = found.group(2) == null ? from : Long.parseLong(found.group(2));
    return number -> from <= number && number <= to;
  }

  /** Requires that a command has done what it reports. It may change nothing afterwards. */
  void ended(Permit permit, boolean isDone) {
    permits.remove(permit);
    if (isDone) {
      assertThat(entity(permit.id).items().stream().filter(permit.named::contains))
          .as("what is left after \"%s\" is done", permit)
          .isEmpty();
    } else {
      assertThat(permit.wasUsed).as("\"%s\" is reported as not done, but was", permit).isFalse();
    }
  }

  /** Returns the texts that the undeletion brings back. */
  Set<String> permitUndeletion(Undelete request) {
    var restored =
        new StoredEntity(request.history(), request.snapshot().stream().toList(), request.state());
    var texts = restored.items().stream().map(StoredEntity.Item::text).collect(Collectors.toSet());
    undeletions.add(texts);
    return texts;
  }

  /** The payloads that repairs have removed, and that no undeletion may bring back. */
  List<String> deletedTexts() {
    return removedTexts.stream()
        .filter(text -> undeletions.stream().noneMatch(it -> it.contains(text)))
        .toList();
  }

  /** Requires that all replicas have the entities that the committed batches have left. */
  void requireEqualReplicas() {
    entities.forEach((id, expected) -> {
      var group = Placement.groupName(layout.numberOfId(id));
      for (var host : hosts.all()) {
        if (hosts.groupsOn(host).contains(group)) {
          assertThat(hosts.resultOf(host.readReplica(group, it -> StoredEntity.read(id, it))))
              .as("%s on %s", id, host)
              .contains(expected);
        }
      }
    });
  }
}
