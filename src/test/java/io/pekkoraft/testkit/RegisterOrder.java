package io.pekkoraft.testkit;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.pekkoraft.testkit.Registers.CompareAndSet;
import io.pekkoraft.testkit.Registers.Get;
import io.pekkoraft.testkit.Registers.OnKey;
import io.pekkoraft.testkit.Registers.Put;
import io.pekkoraft.testkit.linearizability.History;
import io.pekkoraft.testkit.linearizability.Operation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Checks the linearizability of histories of {@link Registers} in which no value is written twice
 * to a key. Each result then identifies the write that it observed, so the check needs no search
 * (Gibbons and Korach, Testing Shared Memories, 1997).
 */
final class RegisterOrder {
  private static final String INITIAL_VALUE = "";

  private final Object key;
  private final Map<String, Version> versions = new TreeMap<>();

  private RegisterOrder(Object key) {
    this.key = key;
  }

  /**
   * Checks each key separately.
   *
   * @throws AssertionError if the history of a key is not linearizable
   * @throws IllegalArgumentException if a value is written twice to a key, or is empty
   */
  static void requireLinearizable(History history) {
    history.operations().stream()
        .collect(
            groupingBy(operation -> ((OnKey) operation.request()).key(), TreeMap::new, toList()))
        .forEach((key, operations) -> new RegisterOrder(key).check(operations));
  }

  /** A value of the register, with its write and the operations that read it. */
  private static final class Version {
    private final String value;
    private Operation write;
    private String previousValue;
    private Span reads = Span.NONE;

    private Version(String value) {
      this.value = value;
    }

    private boolean certainlyExisted() {
      return value.equals(INITIAL_VALUE)
          || reads != Span.NONE
          || (write != null && !write.isUnknown());
    }

    private Span span() {
      return write == null ? reads : Span.of(write).union(reads);
    }
  }

  /**
   * Summarizes a set of operations by the operation that was called last and the operation that
   * returned first.
   */
  private record Span(Operation lastCalled, Operation firstReturned) {
    private static final Span NONE = new Span(null, null);

    private static Span of(Operation operation) {
      return new Span(operation, operation);
    }

    private Span union(Span other) {
      if (this == NONE || other == NONE) {
        return this == NONE ? other : this;
      }
      return new Span(
          lastCalled.called() > other.lastCalled.called() ? lastCalled : other.lastCalled,
          firstReturned.returned() < other.firstReturned.returned()
              ? firstReturned
              : other.firstReturned);
    }

    /**
     * Whether every operation of this span was called before any operation of {@code later}
     * returned.
     */
    private boolean mayPrecede(Span later) {
      return this == NONE || later == NONE || later.firstReturned.returned() >= lastCalled.called();
    }
  }

  private void check(List<Operation> operations) {
    version(INITIAL_VALUE);
    operations.forEach(this::add);
    var successors = successors();
    var chains = new ArrayList<Span>();
    var first = checkChain(versions.get(INITIAL_VALUE), successors);
    for (var version : certainVersions()) {
      if (version.previousValue == null && !version.value.equals(INITIAL_VALUE)) {
        var chain = checkChain(version, successors);
        requireOrder(first, chain);
        chains.add(chain);
      }
    }
    if (!successors.isEmpty()) {
      throw violation("these values are each other's predecessors: " + successors.keySet());
    }
    requireSomeOrder(chains);
  }

  private Version version(String value) {
    return versions.computeIfAbsent(value, Version::new);
  }

  private void add(Operation operation) {
    var command = operation.request();
    if (command instanceof Put put) {
      addWrite(operation, put.value(), (String) operation.result().orElse(null));
    } else if (command instanceof CompareAndSet cas) {
      if (operation.result().map(cas.expected()::equals).orElse(true)) {
        addWrite(operation, cas.value(), cas.expected());
      } else {
        addRead(operation);
      }
    } else if (command instanceof Get && !operation.isUnknown()) {
      addRead(operation);
    }
  }

  private void addWrite(Operation operation, String value, String previousValue) {
    var version = version(value);
    if (version.write != null || value.equals(INITIAL_VALUE)) {
      throw new IllegalArgumentException(
          "Each write to key " + key + " needs a new value that is not empty: " + operation);
    }
    version.write = operation;
    version.previousValue = previousValue;
  }

  private void addRead(Operation operation) {
    var version = version((String) operation.result().orElseThrow());
    version.reads = version.reads.union(Span.of(operation));
  }

  /**
   * The values that the register certainly had. If a write has an unknown outcome, its value counts
   * only if another operation has observed the value.
   */
  private List<Version> certainVersions() {
    var all =
        new ArrayList<>(versions.values().stream().filter(Version::certainlyExisted).toList());
    for (var i = 0; i < all.size(); i++) {
      var previousValue = all.get(i).previousValue;
      if (previousValue != null && !all.contains(version(previousValue))) {
        all.add(version(previousValue));
      }
    }
    return all;
  }

  private Map<String, Version> successors() {
    var successors = new HashMap<String, Version>();
    for (var version : certainVersions()) {
      if (version.write == null && !version.value.equals(INITIAL_VALUE)) {
        throw violation(
            "a value was read that was never written: \"" + version.value + "\": " + version.reads);
      }
      if (version.previousValue != null) {
        var other = successors.put(version.previousValue, version);
        if (other != null) {
          throw violation(
              "two writes have overwritten the same value: "
                  + other.write
                  + " and "
                  + version.write);
        }
      }
    }
    return successors;
  }

  /**
   * Follows the chain of values that begins at {@code head}, in which each value has overwritten
   * the previous one. Checks that the operations on these values can be in that order, and removes
   * the values from {@code successors}. Returns the span of all their operations.
   */
  private Span checkChain(Version head, Map<String, Version> successors) {
    var all = Span.NONE;
    for (var version = head; version != null; version = successors.remove(version.value)) {
      if (version.write != null) {
        requireOrder(Span.of(version.write), version.reads);
      }
      requireOrder(all, version.span());
      all = all.union(version.span());
    }
    return all;
  }

  private void requireOrder(Span earlier, Span later) {
    if (!earlier.mayPrecede(later)) {
      throw violation(
          later.firstReturned()
              + " had returned before "
              + earlier.lastCalled()
              + " was called, but their values require the opposite order");
    }
  }

  /**
   * Checks that the chains can be put in some order. Checking pairs is enough: if no two chains
   * must each precede the other, the relation "must precede" has no cycle.
   */
  private void requireSomeOrder(List<Span> chains) {
    for (var i = 0; i < chains.size(); i++) {
      for (var j = 0; j < i; j++) {
        if (!chains.get(i).mayPrecede(chains.get(j))) {
          requireOrder(chains.get(j), chains.get(i));
        }
      }
    }
  }

  private AssertionError violation(String what) {
    return new AssertionError("Not linearizable: key " + key + ": " + what);
  }
}
