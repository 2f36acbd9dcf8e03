package io.pekkoraft.internal.store.scrub;

import io.pekkoraft.internal.core.common.util.ExtensionKey;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Extension;

/**
 * The progress of a node's {@link Scrub} (the background verification of stored data), and the
 * damage that is currently known on the node. The scrub and {@link QuarantineWatch} update this
 * extension, and status reports and metrics read it. Thread-safe.
 */
public final class ScrubStatus implements Extension {
  private static final ExtensionKey<ScrubStatus> ID =
      new ExtensionKey<>(system -> new ScrubStatus());

  static final String WAL = "wal";

  private final AtomicLong bytes = new AtomicLong();
  private final AtomicLong passes = new AtomicLong();
  private final AtomicLong findings = new AtomicLong();
  private final Map<String, String> damage = new ConcurrentSkipListMap<>();

  private final Set<String> disputed = new ConcurrentSkipListSet<>();
  private volatile List<String> outvoted = List.of();
  private volatile Optional<String> late = Optional.empty();

  ScrubStatus() {}

  public static ScrubStatus get(ActorSystem<?> system) {
    return ID.apply(system);
  }

  /**
   * Returns the total number of bytes that the scrub's checks have processed since the node
   * started. This can exceed the bytes that they have read, for example because data that is
   * compared with other replicas counts once for each replica.
   */
  public long bytes() {
    return bytes.get();
  }

  /**
   * Returns the number of scrub passes that have completed all their checks since the node started.
   */
  public long passes() {
    return passes.get();
  }

  /**
   * Returns how many times damage has been found since the node started, including damage that has
   * been repaired.
   */
  public long findings() {
    return findings.get();
  }

  /**
   * Returns descriptions of the damage that has not been repaired yet. Each description is written
   * for an operator, and does not name this node.
   */
  public List<String> damage() {
    return List.copyOf(damage.values());
  }

  /**
   * Returns the names of the groups whose replicas have different data, without a majority for any
   * version. This node's replica may be the correct one.
   */
  public List<String> disputed() {
    return List.copyOf(disputed);
  }

  /**
   * Returns the entry of {@link #damage} that concerns the write-ahead log, if there is such an
   * entry. This damage would prevent the node from restarting.
   */
  public Optional<String> walDamage() {
    return Optional.ofNullable(damage.get(WAL));
  }

  /**
   * Returns the directories of the quarantined databases (replica databases that were taken out of
   * service) that are being kept because their data differed from the majority of their group.
   * Their data may still be the correct version, so the node keeps them until an operator or an
   * erasure allows their deletion. An erasure removes the bytes of deleted data from all files of
   * the node.
   */
  public List<String> outvoted() {
    return outvoted;
  }

  /**
   * Returns advice for the operator if scrub passes take too long for their interval, or are
   * expected to take too long. Otherwise returns empty.
   */
  public Optional<String> late() {
    return late;
  }

  void setLate(Optional<String> advice) {
    late = advice;
  }

  void setOutvoted(List<String> names) {
    outvoted = names;
  }

  void read(int size) {
    bytes.addAndGet(size);
  }

  void passEnded() {
    passes.incrementAndGet();
  }

  void found() {
    findings.incrementAndGet();
  }

  void endDisputes(Predicate<String> groups) {
    disputed.removeIf(groups);
  }

  /**
   * Records that the replicas of a group differ without a majority. Returns true if this was not
   * already recorded.
   */
  boolean dispute(String group) {
    var isNew = disputed.add(group);
    if (isNew) {
      found();
    }
    return isNew;
  }

  /**
   * Sets the description of the damage for a part of the node, such as {@link #WAL}, or clears the
   * description if {@code problem} is empty. Returns true if the part is damaged now and was not
   * recorded as damaged before.
   */
  boolean update(String subject, Optional<String> problem) {
    if (problem.isEmpty()) {
      damage.remove(subject);
      return false;
    }
    var isNew = damage.put(subject, problem.get()) == null;
    if (isNew) {
      found();
    }
    return isNew;
  }
}
