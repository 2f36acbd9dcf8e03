package io.pekkoraft.bench.application;

import io.pekkoraft.bench.application.Load.Accounts;
import io.pekkoraft.bench.application.Load.Kind;
import java.util.Locale;

/** A row of the results. */
enum Case {
  /** Begins with the first reply after the start, without a warm-up. */
  FIRST_200_SECONDS(new Load(Kind.WRITE, Accounts.TEN_THOUSAND, 256, 0, 200_000)),
  WRITES_256(Kind.WRITE, Accounts.TEN_THOUSAND, 256),
  WRITES_2048(Kind.WRITE, Accounts.TEN_THOUSAND, 2048),
  WRITES_16(Kind.WRITE, Accounts.TEN_THOUSAND, 16),
  READS_256(Kind.READ, Accounts.TEN_THOUSAND, 256),
  HOT_ENTITY(Kind.WRITE, Accounts.ONE, 16),
  /** A latency counts from the time at which its command was due. */
  RATE_500(new Load(Kind.WRITE, Accounts.TEN_THOUSAND, 0, 500, 0)),
  /** Each account has an event before the measurement begins. */
  MILLION(Kind.WRITE, Accounts.MILLION, 256),
  /** Writes arrive at twice the best median throughput of the earlier cases. */
  OVERLOAD(new Load(Kind.WRITE, Accounts.TEN_THOUSAND, 0, 0, 60_000));

  final Load load;

  Case(Kind kind, Accounts accounts, int inFlight) {
    this(new Load(kind, accounts, inFlight, 0, 0));
  }

  Case(Load load) {
    this.load = load;
  }

  /** Whether the case is measured in several windows of the chosen length. */
  boolean hasWindows() {
    return load.millis() == 0;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
