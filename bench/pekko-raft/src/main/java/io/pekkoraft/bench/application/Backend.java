package io.pekkoraft.bench.application;

import java.util.Locale;

/** How the accounts run and where their events are stored. Each has a configuration file. */
enum Backend {
  RAFT_JOURNAL,
  POSTGRES,
  POSTGRES_STANDBY,
  NO_JOURNAL;

  boolean isPostgres() {
    return this == POSTGRES || this == POSTGRES_STANDBY;
  }

  boolean isRaft() {
    return this == RAFT_JOURNAL;
  }

  boolean hasQueries() {
    return this == RAFT_JOURNAL || isPostgres();
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
