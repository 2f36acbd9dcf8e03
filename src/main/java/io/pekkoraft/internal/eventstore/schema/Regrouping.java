package io.pekkoraft.internal.eventstore.schema;

import io.pekkoraft.internal.common.util.Slices;
import io.pekkoraft.internal.eventstore.RecordInput;
import io.pekkoraft.internal.eventstore.replica.Mutations;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Distributes the keys of all groups over another number of groups. Each key goes to the group of
 * its slice. Offsets stay as they are, so readers continue.
 */
public final class Regrouping {
  private final int groups;
  private final BiConsumer<Integer, Mutations> target;
  private final Map<Integer, Mutations.Builder> pending = new TreeMap<>();

  private long lastOffset;
  private long lastOfOldGroup;
  private long ceiling;
  private int formatVersion;

  /**
   * @param target gets the number of a new group, and the next changes of that group
   */
  public Regrouping(int groups, BiConsumer<Integer, Mutations> target) {
    this.groups = groups;
    this.target = target;
  }

  /** Takes the next keys of an old group, in ascending order. */
  public void add(Mutations puts) {
    puts.forEach(this::move, key -> {});
    pending.forEach((group, changes) -> target.accept(group, changes.build()));
    pending.clear();
  }

  public void finish() {
    for (var group = 0; group < groups; group++) {
      var changes = Mutations.builder().addAll(WriterHandover.raiseCeiling(ceiling));
      WriterHandover.putLastOffset(changes, lastOffset);
      if (formatVersion > 0) {
        changes.addAll(WriterHandover.beginFormat(formatVersion));
      }
      target.accept(group, changes.build());
    }
  }

  private void move(byte[] key, byte[] value) {
    switch (key[0]) {
      case 'h', 'e', 'd', 's', 'p', 'g', 'u' -> put(key, value);

      case 'n' -> {
        lastOfOldGroup = new RecordInput(value).number();
        lastOffset = Math.max(lastOffset, lastOfOldGroup);
      }
      case 't' -> copyToAll(TimeMark.decode(value));
      case 'c' -> ceiling = Math.max(ceiling, new RecordInput(value).number());
      case 'v' -> formatVersion = Math.max(formatVersion, WriterHandover.supportedVersion(value));
      case 'l' -> {} // A gap of one old group has offsets of the others.
      case 'f' -> {} // The new groups belong to a new cluster, which has other nodes.
      default -> moveIndexEntry(key, value);
    }
  }

  private void copyToAll(TimeMark mark) {
    for (var group = 0; group < groups; group++) {
      mark.putClosed(lastOfOldGroup, changesOf(Slices.firstSliceOf(group, groups)));
    }
  }

  private void moveIndexEntry(byte[] key, byte[] value) {
    if (Arrays.stream(Index.values()).noneMatch(index -> index.kind() == key[0])) {
      throw new IllegalArgumentException("A key has the unknown kind " + key[0] + ".");
    }
    changesOf(Slices.sliceOf(new RecordInput(value).text())).put(key, value);
  }

  private void put(byte[] key, byte[] value) {
    changesOf(Keys.sliceOf(key)).put(key, value);
  }

  private Mutations.Builder changesOf(int slice) {
    return pending.computeIfAbsent(
        Slices.groupOfSlice(slice, groups), group -> Mutations.builder());
  }
}
