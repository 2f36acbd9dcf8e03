package io.pekkoraft.tool.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.pekkoraft.FullTier;
import io.pekkoraft.admin.ProjectionStatus;
import io.pekkoraft.admin.ProjectionStatus.Listing;
import io.pekkoraft.internal.ops.adminapi.AdminJson;
import io.pekkoraft.internal.projection.admin.ProjectionApi.Changed;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

@FullTier
class PlacementCommandsTest {
  private static final String EMPTY_PLACEMENT =
      """
      {"groups": 2, "dataDirs": [], "moves": [], "withoutQuorum": []}
      """;

  @Test
  @DisplayName("if the progress of a drain can't be read, the outcome is unknown")
  void unknownProgress() throws IOException {
    // The server accepts the drain request, and then refuses the request for the progress.
    var statuses = List.of(200, 503).iterator();
    var content =
        """
        {"status": STATUS, "detail": "status STATUS", "groups": 1, "withoutQuorum": [],
         "moves": [], "dataDirs": [{"peer": "s1", "node": "n1", "state": "draining", "replicas": 1}]}
        """;
    try (var server = StubServer.start(statuses::next, content)) {
      var drain = Shell.run("ctl", "-e", server.endpoint(), "drain", "n1");
      assertThat(drain.exits(ExitCode.UNKNOWN).err()).contains("progress is unknown", "status 503");
    }
  }

  @Test
  @DisplayName("a drain does not report success for a node that is declared lost meanwhile")
  void lostWhileDraining() throws IOException {
    var states = List.of("draining", "lost").iterator();
    // The count of replicas omits the placement group, so the node may still be one of its voters.
    var content =
        """
        {"groups": 1, "withoutQuorum": [], "moves": [],
         "dataDirs": [{"peer": "s1", "node": "n1", "state": "%s", "replicas": 0}]}
        """;
    try (var server = StubServer.start(() -> 200, () -> content.formatted(states.next()))) {
      var drain = Shell.run("ctl", "-e", server.endpoint(), "drain", "n1").exits(ExitCode.FAILED);

      assertThat(drain.err()).contains("n1 has been declared lost", "ctl placement --wait");
    }
  }

  @Test
  @DisplayName("recover prints its plan, and carries it out only with consent")
  void recoverAsks() throws IOException {
    var requests = new AtomicInteger();
    var plan =
        """
        {"id": "1", "lostNodes": ["n2", "n3"],
         "groups": [{"name": "orders", "node": "n1", "last": {"index": 7, "term": 2},
                     "lastWrite": "2026-03-02T09:15:42.123Z"},
                    {"name": "locks", "node": "n1"}]}
        """;
    try (var server =
        StubServer.start(
            () -> {
              requests.incrementAndGet();
              return 200;
            },
            () -> requests.get() % 3 == 0 ? EMPTY_PLACEMENT : plan)) {
      var recover = new String[] {"recover", "-e", server.endpoint(), "n2", "n3"};

      assertThat(Shell.run(recover).exits(ExitCode.FAILED).out())
          .contains("writes after 2026-03-02T09:15:42Z, index 7, term 2", "EVERYTHING");
      assertThat(requests).hasValue(1);
      Shell.run(recover, "--yes").exits(ExitCode.OK);
      assertThat(requests).hasValue(3);

      Shell.typing("y", recover).exits(ExitCode.FAILED);
      assertThat(requests).hasValue(4);
      Shell.typing("yes", recover).exits(ExitCode.OK);
      assertThat(requests).hasValue(6);
    }
  }

  @Test
  @DisplayName("recover deletes no remaining replica without an option that allows it")
  void recoverDiscards() throws IOException {
    var plan =
        """
        {"id": "1", "lostNodes": [], "discardedOn": ["n4"],
         "groups": [{"name": "orders", "node": "n1"}]}
        """;
    var replies = List.of(plan, plan, EMPTY_PLACEMENT).iterator();
    try (var server = StubServer.start(() -> 200, replies::next)) {
      var recover = new String[] {"recover", "-e", server.endpoint(), "--yes"};

      assertThat(Shell.run(recover).exits(ExitCode.FAILED).err())
          .contains("[n4]", "Nothing was changed", "--discard-replicas");
      Shell.run(recover, "--discard-replicas").exits(ExitCode.OK);
    }
  }

  @Test
  @DisplayName(
      "recover waits for the event groups, pauses the projections, and fails with their names")
  void recoverPausesProjections() throws IOException {
    var totals =
        new ProjectionStatus(
            "totals",
            ProjectionStatus.State.values()[0],
            Optional.empty(),
            List.of(),
            0,
            new TreeMap<>(),
            Optional.empty(),
            ProjectionStatus.Gap.values()[0],
            Optional.empty());
    var replies =
        new ArrayDeque<>(
            List.of(
                "{\"id\": \"1\", \"lostNodes\": [], \"groups\": [{\"name\": \"events-0\", \"node\":"
                    + " \"n1\"}]}",
                EMPTY_PLACEMENT,
                AdminJson.tree(new Listing(List.of(), List.of("events-0"), List.of())).toString(),
                AdminJson.tree(new Listing(List.of(totals), List.of(), List.of())).toString(),
                AdminJson.tree(new Changed("totals")).toString()));
    try (var server = StubServer.start(() -> 200, replies::remove)) {
      assertThat(
              Shell.run("recover", "-e", server.endpoint(), "--yes").exits(ExitCode.FAILED).err())
          .contains("[totals]", "have been paused", "ctl rebuild NAME");
      assertThat(replies).isEmpty();
    }
  }

  @Test
  @DisplayName("declare-lost prints the placement, or names recover if the placement has no quorum")
  void declareLost() throws IOException {
    assertThat(declareLostWithout("events-0", 200, 200).exits(ExitCode.OK).out())
        .containsPattern("n1 +lost");
    declareLostWithout("events-0", 200, 400).exits(ExitCode.FAILED);
    assertThat(declareLostWithout("raft-placement", 200).exits(ExitCode.FAILED).err())
        .contains("pekko-raft recover");
  }

  @Test
  @DisplayName("placement tells the old disk of a refilled node from its new one")
  void refill() throws IOException {
    var content =
        """
        {"groups": 1, "withoutQuorum": [],
         "moves": [{"group": "events-0", "from": "n1", "to": "n1", "progress": 0.4}],
         "dataDirs": [{"peer": "s1", "node": "n1", "state": "lost"},
                      {"peer": "s5", "node": "n1", "state": "up", "whyNoReplica": "It is new."},
                      {"peer": "s2", "node": "n2", "state": "lost"}]}
        """;
    try (var server = StubServer.start(() -> 200, content)) {
      assertThat(Shell.run("ctl", "-e", server.endpoint(), "placement").exits(ExitCode.OK).out())
          .containsPattern("n1 \\(old disk\\) +lost")
          .containsPattern("n1 +up")
          .containsPattern("n2 +lost")
          .contains("No replica is on n1. It is new.")
          .containsPattern("events-0 +n1 \\(old disk\\) +n1 +40 %");
    }
  }

  private static Shell.Outcome declareLostWithout(String group, Integer... statuses)
      throws IOException {
    var content =
        """
        {"status": STATUS, "detail": "status STATUS", "groups": 1, "withoutQuorum": ["%s"],
         "moves": [], "dataDirs": [{"peer": "s1", "node": "n1", "state": "lost"}]}
        """;
    try (var server =
        StubServer.start(List.of(statuses).iterator()::next, content.formatted(group))) {
      return Shell.run("ctl", "-e", server.endpoint(), "declare-lost", "n1");
    }
  }
}
