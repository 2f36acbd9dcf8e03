package io.pekkoraft.testkit;

import java.util.EnumSet;
import java.util.List;

/** The kinds of faults that a simulated {@link Host} can suffer. {@link Faults} injects them. */
enum Fault {
  KILL,
  POWER_LOSS,
  /** The host stops, and returns at an address that no host has had. */
  NEW_ADDRESS,
  /** Two hosts stop, and each returns at the address of the other. */
  SWAPPED_ADDRESS,
  /** The host stops, and returns with other timeouts and leases than the others. */
  CHANGED_SETTINGS,
  /** Like SIGSTOP. */
  PAUSE,
  /** Timers expire and messages arrive, but no actor handles them. */
  BUSY_ACTORS,
  /** The host asks all leaders to hand over. */
  LEADERSHIP_TRANSFER,

  /** The host is cut off from all others. */
  ISOLATION,
  /** The host and some others are cut off from the rest. */
  PARTITION,
  CUT_LINK,
  ONE_WAY_CUT,
  SLOW_LINKS,
  /** Messages are lost; those between peers are also duplicated and reordered. */
  UNRELIABLE_LINKS,

  /** The wall clock jumps by up to an hour in either direction, and stays wrong. */
  CLOCK_JUMP,
  /** The monotonic clock is as slow or as fast as the settings allow. */
  CLOCK_DRIFT,

  SLOW_DISK,
  STALLED_DISK,
  /** The disk has less free space than its reserve. */
  NEARLY_FULL_DISK,
  FULL_DISK,
  /** Some reads and writes fail. A failed write may still be on the disk. */
  FAILING_DISK,
  /** The host can't save newer placement tables, and goes on with an outdated one. */
  OUTDATED_TABLE,

  LOST_END_OF_LOG,
  LOST_SNAPSHOTS,
  LOST_EVENT_STORE,
  LOST_DISK;

  static final List<Fault> ALL = List.of(values());

  boolean losesData() {
    return EnumSet.range(LOST_END_OF_LOG, LOST_DISK).contains(this);
  }

  /** Whether the host runs and is connected, but may be unable to take part in a quorum. */
  boolean impairs() {
    return EnumSet.of(BUSY_ACTORS, SLOW_LINKS, UNRELIABLE_LINKS).contains(this)
        || EnumSet.range(SLOW_DISK, OUTDATED_TABLE).contains(this);
  }

  boolean changesClock() {
    return this == CLOCK_JUMP || this == CLOCK_DRIFT;
  }
}
