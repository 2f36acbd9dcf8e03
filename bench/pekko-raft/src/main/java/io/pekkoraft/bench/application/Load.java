package io.pekkoraft.bench.application;

/**
 * The commands that all nodes send together.
 *
 * @param inFlight the constant number of unanswered commands, unless there is a rate
 * @param perSecond the mean rate of random arrivals, or 0
 * @param millis the duration; 0 to visit each account once
 */
record Load(Kind kind, Accounts accounts, int inFlight, int perSecond, int millis) {
  enum Kind {
    WRITE,
    UNTAGGED_WRITE,
    /** A tagged write whose memo tells when it was sent. */
    TIMED_WRITE,
    /** A tagged write, a wait until the view includes it, and a read of its row. */
    WRITE_AND_READ,
    /** The same with the view of the balances, which has a row for each account. */
    WRITE_AND_READ_BALANCE,
    /** Only for {@code EventSourcedBehavior}. */
    FILL,
    READ;

    /** Of one command. */
    int deposits() {
      return switch (this) {
        case WRITE, UNTAGGED_WRITE, TIMED_WRITE, WRITE_AND_READ, WRITE_AND_READ_BALANCE -> 1;
        case FILL -> 50;
        case READ -> 0;
      };
    }
  }

  /** A set of accounts. The sets do not overlap. */
  enum Accounts {
    ONE(1),
    TEN_THOUSAND(10_000),
    MILLION(1_000_000),
    THOUSAND(1000),
    /** They delete their old events. They are few, so that each does so within seconds. */
    WITH_RETENTION(250);

    final int count;

    Accounts(int count) {
      this.count = count;
    }

    String id(int number) {
      return letter() + Integer.toString(number);
    }

    boolean contains(String id) {
      return id.charAt(0) == letter();
    }

    private char letter() {
      return (char) ('a' + ordinal());
    }
  }

  static Load onceEach(Kind kind, Accounts accounts) {
    return new Load(kind, accounts, 256, 0, 0);
  }

  Load lasting(int newMillis) {
    return new Load(kind, accounts, inFlight, perSecond, newMillis);
  }

  Load atRate(int newPerSecond) {
    return new Load(kind, accounts, 0, newPerSecond, millis);
  }
}
