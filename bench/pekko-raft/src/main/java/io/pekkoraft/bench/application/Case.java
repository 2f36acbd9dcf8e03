package io.pekkoraft.bench.application;

import io.pekkoraft.bench.application.Load.Accounts;
import io.pekkoraft.bench.application.Load.Kind;
import java.util.Locale;

/**
 * A row of the results. Cases run in this order. Events have a tag, unless the name says otherwise.
 */
enum Case {
  TAGS_256(Kind.WRITE, Accounts.TEN_THOUSAND, 256),
  TAGS_16(Kind.WRITE, Accounts.TEN_THOUSAND, 16),
  TAGS_2048(Kind.WRITE, Accounts.TEN_THOUSAND, 2048),
  NO_TAGS_256(Kind.UNTAGGED_WRITE, Accounts.TEN_THOUSAND, 256),
  NO_TAGS_16(Kind.UNTAGGED_WRITE, Accounts.TEN_THOUSAND, 16),
  READS_256(Kind.READ, Accounts.TEN_THOUSAND, 256),
  HOT_ENTITY(Kind.WRITE, Accounts.ONE, 16),
  /** A latency counts from the time at which its command was due. */
  RATE_500(new Load(Kind.WRITE, Accounts.TEN_THOUSAND, 0, 500, 0)),
  /** Each node in turn reads the first events of the tag. Nothing is written. */
  REBUILD(Kind.READ, Accounts.TEN_THOUSAND, 0),
  /** One node follows the tag meanwhile. */
  PROJECTION_256(Kind.WRITE, Accounts.TEN_THOUSAND, 256),
  /** Syncs take 2 ms, and PostgreSQL has a synchronous standby. */
  SLOW_SYNC_200(new Load(Kind.WRITE, Accounts.TEN_THOUSAND, 0, 200, 0)),
  /** Writes arrive at twice the throughput of {@link #TAGS_2048}. */
  OVERLOAD(new Load(Kind.WRITE, Accounts.TEN_THOUSAND, 0, 0, 60_000)),
  /** Each account has an event before the measurement begins. They fill the heaps. */
  MILLION(Kind.WRITE, Accounts.MILLION, 256);

  final Load load;

  Case(Kind kind, Accounts accounts, int inFlight) {
    this(new Load(kind, accounts, inFlight, 0, 0));
  }

  Case(Load load) {
    this.load = load;
  }

  /** Whether the case needs no preparation, and leaves nothing behind that would slow others. */
  boolean isPlain() {
    return compareTo(REBUILD) < 0;
  }

  boolean needsQueries() {
    return this == REBUILD || this == PROJECTION_256;
  }

  /** Whether systems are compared by their latency, because the rate is given. */
  boolean hasFixedRate() {
    return load.perSecond() > 0;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
