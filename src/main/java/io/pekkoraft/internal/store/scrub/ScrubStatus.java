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

/** The progress of a node's scrub, and the damage that the node knows of. Thread-safe. */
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

  /** The bytes that have counted against the scrub's rate. */
  public long bytes() {
    return bytes.get();
  }

  /** The passes that have checked everything. */
  public long passes() {
    return passes.get();
  }

  /** How often damage was found, whether or not it is repaired. */
  public long findings() {
    return findings.get();
  }

  /** The damage that is not repaired yet, as sentences about the node. */
  public List<String> damage() {
    return List.copyOf(damage.values());
  }

  /**
   * The groups whose replicas differ without a majority. This node's replica may be the sound one.
   */
  public List<String> disputed() {
    return List.copyOf(disputed);
  }

  /** The part of the {@link #damage} that would keep the node from starting again. */
  public Optional<String> walDamage() {
    return Optional.ofNullable(damage.get(WAL));
  }

  /** The directories with outvoted files that the node keeps until they are released. */
  public List<String> outvoted() {
    return outvoted;
  }

  /** What to change, while passes do not end within their interval. */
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

  /** Records that the replicas of a group differ, and returns whether that is new. */
  boolean dispute(String group) {
    var isNew = disputed.add(group);
    if (isNew) {
      found();
    }
    return isNew;
  }

  /** Replaces what is known about a subject, and returns whether its damage is new. */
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
