package io.pekkoraft.internal.core.raft.rules.apply;

import static io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification.MAX_BYTES;
import static io.pekkoraft.internal.core.raft.rules.apply.SerializedNotification.OVERHEAD_BYTES;

import io.pekkoraft.Effect;
import io.pekkoraft.Keys;
import io.pekkoraft.LogIndex;
import io.pekkoraft.internal.core.common.util.ApplicationCode.ApplicationFailure;
import io.pekkoraft.internal.core.common.util.Bytes;
import io.pekkoraft.internal.core.raft.rules.apply.Applier.CannotApplyException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The serialized values that one command has published, with their keys, as the {@link
 * NotificationBuffer} keeps them. A value without a key has the empty key.
 *
 * @param keys the key of each value in {@code packed}
 * @param packed the values, each preceded by its length in four bytes. Buffered values outlive the
 *     young generation, so an object for each value would burden the garbage collector
 * @param loss the values that the command has published, but that cannot be sent
 */
public record PublishedValues(
    LogIndex index, List<String> keys, Bytes packed, Optional<Loss> loss) {
  /**
   * The most that is kept of one command. The limit is half of the default buffer, so that one
   * command does not displace the values that subscribers of other keys are about to fetch.
   */
  static final int MAX_KEPT_BYTES = 4 << 20;

  /**
   * Describes values that cannot be sent to subscribers, although their command took effect.
   *
   * @param problem the cause and the remedy, worded to follow "because" in a message
   */
  public record Loss(LogIndex index, String problem, List<KeyRange> keys) {
    /** Limits the text, which may quote an application's exception, because snapshots store it. */
    private static final int MAX_PROBLEM_LENGTH = 4096;

    public Loss {
      problem = problem.substring(0, Math.min(problem.length(), MAX_PROBLEM_LENGTH));
    }

    public String description() {
      return "The command at index "
          + index
          + " took effect, but its notification is lost, because "
          + problem;
    }
  }

  private record Value(String key, Bytes bytes) {
    long size() {
      return (long) OVERHEAD_BYTES + bytes.size();
    }
  }

  /**
   * Serializes the values of an effect. If a value cannot be sent, all values of its key are lost.
   *
   * @throws CannotApplyException if a value cannot be serialized for a reason that may be specific
   *     to this process, such as too little memory
   */
  public static PublishedValues of(LogIndex index, Effect<?, ?> effect, CommandCodec codec) {
    List<String> keys = effect.publishedKeys();
    List<Object> objects = effect.published();
    var values = new ArrayList<Value>(keys.size());
    var problems = new LinkedHashMap<String, String>();
    var size = 0L;
    for (var i = 0; i < keys.size(); i++) {
      String key = keys.get(i);
      if (!problems.containsKey(key)) {
        try {
          values.add(new Value(key, codec.encodePublished(objects.get(i))));
          size += values.getLast().size() + key.length();
        } catch (ApplicationFailure e) {
          problems.put(key, problemOf(objects.get(i), e));
        }
      }
    }
    if (size > MAX_BYTES) {
      addSizeProblems(values, problems);
    }
    if (problems.isEmpty()) {
      return new PublishedValues(index, List.copyOf(keys), pack(values), Optional.empty());
    }
    values.removeIf(value -> problems.containsKey(value.key()));
    List<KeyRange> lost =
        KeyRange.merge(problems.keySet().stream().map(key -> KeyRange.of(key, index)).toList());
    String problem =
        String.join(" Also, ", problems.values().stream().distinct().limit(3).toList());
    return new PublishedValues(
        index,
        values.stream().map(Value::key).toList(),
        pack(values),
        Optional.of(new Loss(index, problem, lost)));
  }

  private static String problemOf(Object value, ApplicationFailure failure) {
    if (failure.getCause() instanceof CommandCodec.ChangedValueException changed) {
      return "a published " + changed.getMessage();
    }
    String problem = "a published " + value.getClass().getName() + " can't be serialized";
    if (!failure.isDeterministic()) {
      throw new CannotApplyException(
          "On this peer, " + problem + ": " + failure.getMessage(), failure);
    }
    return problem + ". " + EffectRefusal.adviceFor(value) + ". Cause: " + failure.getMessage();
  }

  private static void addSizeProblems(List<Value> values, Map<String, String> problems) {
    var sizes = new LinkedHashMap<String, Long>();
    values.forEach(value -> sizes.merge(value.key(), value.size(), Long::sum));
    String beyondTotal =
        tooLarge(
            values.stream().mapToLong(value -> value.size() + value.key().length()).sum(),
            MAX_KEPT_BYTES);
    var kept = 0L;
    for (Value value : values) {
      long ofKey = sizes.getOrDefault(value.key(), 0L);
      if (ofKey > MAX_BYTES) {
        problems.computeIfAbsent(value.key(), _ -> tooLarge(ofKey, MAX_BYTES));
      } else if (kept + value.size() + value.key().length() > MAX_KEPT_BYTES) {
        problems.putIfAbsent(value.key(), beyondTotal);
      } else {
        kept += value.size() + value.key().length();
      }
    }
  }

  private static String tooLarge(long size, int limit) {
    return "its published values have "
        + size
        + " bytes, and the limit is "
        + limit
        + ". Publish fewer or smaller values.";
  }

  private static Bytes pack(List<Value> values) {
    var length = 0;
    for (Value value : values) {
      length += Integer.BYTES + value.bytes().size();
    }
    ByteBuffer out = ByteBuffer.allocate(length);
    for (Value value : values) {
      value.bytes().copyTo(out.putInt(value.bytes().size()));
    }
    return Bytes.wrap(out.array());
  }

  /** Returns the number of bytes that these values take up of the buffer's capacity. */
  long size() {
    long size = packed.size();
    for (String key : keys) {
      size += OVERHEAD_BYTES - Integer.BYTES + key.length();
    }
    if (loss.isPresent()) {
      size += loss.get().problem().length();
      for (KeyRange range : loss.get().keys()) {
        size += OVERHEAD_BYTES + range.first().length() + range.last().length();
      }
    }
    return size;
  }

  /** Returns true if a value, even a lost one, may have one of the selected keys. */
  boolean concerns(Keys selected) {
    for (var i = 0; i < keys.size(); i++) {
      if (selected.matches(keys.get(i))) {
        return true;
      }
    }
    return hasLost(selected);
  }

  private boolean hasLost(Keys selected) {
    return loss.isPresent() && loss.get().keys().stream().anyMatch(it -> it.overlaps(selected));
  }

  /**
   * Returns the values of the selected keys, which are complete unless {@link #lossFor} objects.
   */
  public SerializedNotification select(Keys selected) {
    var values = new ArrayList<Bytes>();
    ByteBuffer in = ByteBuffer.wrap(packed.array(), packed.offset(), packed.size());
    for (String key : keys) {
      int length = in.getInt();
      if (selected.matches(key)) {
        values.add(new Bytes(packed.array(), in.position(), length));
      }
      in.position(in.position() + length);
    }
    return new SerializedNotification(index, values);
  }

  /** Returns why a subscriber of the selected keys cannot be sent its values, if it cannot. */
  public Optional<Loss> lossFor(Keys selected) {
    if (hasLost(selected)) {
      return loss;
    }
    if (size() <= MAX_BYTES) {
      return Optional.empty();
    }
    long size = select(selected).size();
    return size > MAX_BYTES
        ? Optional.of(new Loss(index, tooLarge(size, MAX_BYTES), List.of()))
        : Optional.empty();
  }
}
