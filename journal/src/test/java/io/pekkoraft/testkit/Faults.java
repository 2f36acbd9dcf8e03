package io.pekkoraft.testkit;

import io.pekkoraft.internal.cluster.placement.cluster.DowningSettings;
import io.pekkoraft.testkit.Disk.Conditions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.Address;

/**
 * Injects a {@link Fault} into the simulated {@link Hosts}, and removes the fault after a given
 * duration. Several faults can be active at the same time.
 */
final class Faults {
  private static final List<String> SETTINGS =
      List.of(
          "reads.lease = on",
          "election-timeout { min = 400ms, max = 800ms }",
          "snapshots.max-entries = 10");

  private final Hosts hosts;
  private final List<Open> open = new ArrayList<>();
  private Optional<Host> damaged = Optional.empty();
  private int lastPort = 1;

  private record Open(Fault fault, Host victim, Runnable end) {}

  Faults(Hosts hosts) {
    this.hosts = hosts;
  }

  /**
   * A random part of the faults. One kind can prevent the situations in which another reveals a
   * bug, so each run leaves some out (Groce et al., "Swarm Testing", 2012).
   */
  List<Fault> someOf(List<Fault> faults) {
    var certain = hosts.anyOf(faults);
    return faults.stream().filter(it -> it == certain || hosts.random().nextBoolean()).toList();
  }

  /**
   * A second loss of data could destroy a quorum, so it becomes a power loss until the hosts have
   * settled.
   *
   * @param duration until the fault ends, or the stopped host starts again
   * @return the fault that was injected
   */
  Fault inject(Fault wanted, Host victim, Duration duration) {
    var fault = wanted.losesData() && hasLostData() ? Fault.POWER_LOSS : wanted;
    hosts.disturb(fault + " of " + victim + " for " + duration.toMillis() + " ms");
    if (fault.losesData()) {
      damaged = Optional.of(victim);
    }
    var injected = new Open(fault, victim, begin(fault, victim, duration));
    open.add(injected);
    hosts.later(duration, () -> end(injected));
    return fault;
  }

  /** Returns what ends the fault. */
  private Runnable begin(Fault fault, Host victim, Duration duration) {
    var random = hosts.random();
    var network = hosts.network();
    var disk = victim.disk();
    return switch (fault) {
      case KILL -> stop(victim, victim::kill);
      case POWER_LOSS -> stop(victim, victim::losePower);
      case NEW_ADDRESS ->
          stop(victim, () -> victim.moveTo(new Address("pekko", "sim", "moved", ++lastPort)));
      case SWAPPED_ADDRESS -> swapAddresses(victim, hosts.anyOf(hosts.all()));
      case CHANGED_SETTINGS -> stop(victim, () -> victim.reconfigure(hosts.anyOf(SETTINGS)));
      case PAUSE -> once(() -> victim.pause(duration));
      case BUSY_ACTORS -> once(() -> victim.keepBusy(duration));
      case LEADERSHIP_TRANSFER -> once(victim::transferLeaderships);
      case ISOLATION -> hosts.partition(List.of(victim));
      case PARTITION ->
          hosts.partition(
              hosts.all().stream().filter(it -> it == victim || random.nextBoolean()).toList());
      case CUT_LINK -> cutLink(victim, hosts.anyOf(othersThan(victim)));
      case ONE_WAY_CUT -> cutOneWay(victim);
      case SLOW_LINKS -> network.disturb(victim, Duration.ofMillis(10L << random.nextInt(8)), 0);
      case UNRELIABLE_LINKS ->
          network.disturb(victim, Duration.ofMillis(5), random.nextDouble(0.4));
      case CLOCK_JUMP -> once(() -> letClockJump(victim));
      case CLOCK_DRIFT -> letClockDrift(victim.process());
      case SLOW_DISK ->
          degrade(disk, Conditions.FAST.withMaxLatency(Duration.ofMillis(random.nextInt(2, 50))));
      case STALLED_DISK -> once(() -> disk.stall(duration));
      case NEARLY_FULL_DISK -> once(() -> SimulatedStore.on(disk).nearlyFill(duration));
      case FULL_DISK -> once(() -> disk.fill(duration));
      case FAILING_DISK ->
          degrade(disk, Conditions.FAST.withFailureProbability(random.nextDouble(0.1)));
      case OUTDATED_TABLE -> {
        victim.setSavesTables(false);
        yield () -> victim.setSavesTables(true);
      }
      case LOST_END_OF_LOG -> {
        victim.losePower();
        disk.loseEnd(1 << random.nextInt(8));
        disk.detectLoss();
        yield victim::start;
      }
      case LOST_SNAPSHOTS -> stop(victim, victim::loseSnapshots);
      case LOST_EVENT_STORE -> {
        victim.losePower();
        SimulatedStore.on(disk).lose();
        yield victim::start;
      }
      case LOST_DISK -> stop(victim, victim::loseDisk);
    };
  }

  private static Runnable stop(Host victim, Runnable how) {
    how.run();
    return victim::start;
  }

  /** For a fault that ends by itself. */
  private static Runnable once(Runnable action) {
    action.run();
    return () -> {};
  }

  private static Runnable degrade(Disk disk, Conditions conditions) {
    disk.conditions(conditions);
    return () -> disk.conditions(Conditions.FAST);
  }

  private static Runnable swapAddresses(Host one, Host other) {
    var address = one.address();
    one.moveTo(other.address());
    other.moveTo(address);
    other.start();
    return one::start;
  }

  private List<Host> othersThan(Host victim) {
    return hosts.all().stream().filter(it -> it != victim).toList();
  }

  private Runnable cutLink(Host one, Host other) {
    hosts.record("the link between " + one + " and " + other + " is cut");
    return hosts.network().cut(one, other);
  }

  private Runnable cutOneWay(Host victim) {
    var others = othersThan(victim).stream().filter(it -> hosts.random().nextInt(4) > 0).toList();
    var from = hosts.anyOf(List.of(List.of(victim), others));
    var to = from.contains(victim) ? others : List.of(victim);
    hosts.record(from + " can't send to " + to);
    return hosts.network().cutOneWay(from, to);
  }

  private void letClockJump(Host victim) {
    int millis = hosts.anyOf(List.of(300, 10_000, 3_600_000));
    victim.setClockSkew(Duration.ofMillis(hosts.random().nextInt(-millis, millis)));
  }

  private Runnable letClockDrift(Node process) {
    var drift = DowningSettings.of(hosts.settings()).maxClockDrift();
    process.clockRate(hosts.anyOf(List.of(1 - drift, 1 + drift)));
    return () -> process.clockRate(1);
  }

  private void end(Open injected) {
    open.remove(injected);
    hosts.disturb(injected.fault() + " of " + injected.victim() + " ends");
    injected.end().run();
  }

  /** Runs until all faults have ended. */
  void awaitEnd() {
    hosts.await("the faults have ended", open::isEmpty);
  }

  boolean hasLostData() {
    return damaged.isPresent();
  }

  /** Call it when all replicas have all data again. */
  void allowDataLoss() {
    damaged = Optional.empty();
  }

  /** Whether a host may be unable to take part in a quorum, even if it runs and is connected. */
  boolean isImpaired(Host host) {
    return damaged.equals(Optional.of(host))
        || open.stream().anyMatch(it -> it.victim() == host && it.fault().impairs());
  }
}
