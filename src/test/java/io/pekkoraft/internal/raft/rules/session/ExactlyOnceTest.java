package io.pekkoraft.internal.raft.rules.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import io.pekkoraft.Seeds;
import io.pekkoraft.internal.common.settings.SessionLimits;
import io.pekkoraft.internal.raft.rules.session.SessionTable.SessionDecision;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that sessions deduplicate commands while clients crash and the network loses, duplicates
 * and reorders messages.
 */
@Tag("simulated")
class ExactlyOnceTest {
  private static final int CLIENTS = 10;
  private static final int STEPS = 1500;

  /** With these limits, no session expires. */
  private static final SessionLimits GENEROUS_LIMITS =
      new SessionLimits(1_000_000, 10_000, 10_000_000, 8);

  /** With these limits, sessions expire while their clients still use them. */
  private static final SessionLimits TIGHT_LIMITS = new SessionLimits(150, 12, 4_000, 8);

  @Test
  @DisplayName("thesis §6.3 every command of an open session takes effect exactly once")
  void exactlyOnce() {
    for (var seed = 0L; seed < Seeds.count(15); seed++) {
      var clients = new UnreliableClients(seed, GENEROUS_LIMITS);
      assertThatCode(() -> clients.run(CLIENTS, STEPS))
          .as("seed %s", seed)
          .doesNotThrowAnyException();
      assertThat(clients.expiredSessions()).as("seed %s", seed).isZero();
      assertThat(clients.commandsOfRunningClients())
          .as("seed %s", seed)
          .hasSizeGreaterThan(100)
          .allSatisfy(command -> assertThat(clients.effects()).containsEntry(command, 1));
      assertThat(clients.decisions)
          .as("seed %s", seed)
          .containsKeys(SessionDecision.Kind.ALREADY_APPLIED, SessionDecision.Kind.REPLY_DISCARDED);
    }
  }

  @Test
  @DisplayName("no command takes effect twice when sessions expire, and all peers agree")
  void atMostOnce() {
    var moreClientsThanSessions = TIGHT_LIMITS.maxSessions() + 4;
    var crashes = 0L;
    for (var seed = 0L; seed < Seeds.count(15); seed++) {
      var clients = new UnreliableClients(seed, TIGHT_LIMITS);
      assertThatCode(() -> clients.run(moreClientsThanSessions, STEPS))
          .as("seed %s", seed)
          .doesNotThrowAnyException();
      crashes += clients.crashes();
      assertThat(clients.expiredSessions()).as("seed %s", seed).isPositive();
      assertThat(clients.decisions)
          .as("seed %s", seed)
          .containsKeys(SessionDecision.Kind.EXPIRED, SessionDecision.Kind.ALREADY_APPLIED);
    }
    assertThat(crashes).isPositive();
  }
}
