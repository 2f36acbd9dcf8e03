package io.pekkoraft.bench.application;

import java.util.Locale;

/** How the accounts run and where their events are stored. Each has a configuration file. */
enum Backend {
  RAFT_ENTITY,
  RAFT_JOURNAL,
  POSTGRES,
  NO_JOURNAL;

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
