package io.pekkoraft.internal.core.raft.rules.diagnosis;

import com.typesafe.config.ConfigFactory;
import io.pekkoraft.PeerId;
import io.pekkoraft.admin.Configuration;
import io.pekkoraft.admin.Explanation;
import io.pekkoraft.admin.Problem;
import io.pekkoraft.admin.RaftStatus;
import io.pekkoraft.admin.VersionedConfiguration;
import io.pekkoraft.internal.core.common.settings.PeerSettings;
import io.pekkoraft.internal.core.common.values.RaftStatusValue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Creates sample statuses and explanations (reports of problems) for the peers p1 to p3 of a group
 * named "kv".
 */
public final class TestPeers {
  private static final PeerSettings SETTINGS =
      PeerSettings.create(ConfigFactory.load("in-memory.conf").getConfig("pekko-raft"));

  private TestPeers() {}

  public static VersionedConfiguration voters(String... ids) {
    return VersionedConfiguration.initial(Configuration.of(PeerId.setOf(ids)));
  }

  /** A healthy follower of p1. */
  public static RaftStatusValue follower(String id) {
    return RaftStatusValue.recovering(PeerId.of(id), "kv")
        .withRole(RaftStatus.Role.FOLLOWER)
        .withLeader(Optional.of(PeerId.of("p1")))
        .withConfiguration(voters("p1", "p2", "p3"));
  }

  /** The problems that follow from the status alone. */
  public static Explanation explained(RaftStatus status) {
    if (status.role() == RaftStatus.Role.RECOVERING) {
      return PeerDiagnosis.whileRecovering(status, "reading its journal", Duration.ZERO);
    }
    return PeerDiagnosis.about(
        new PeerFacts(
            status,
            Optional.of(Duration.ZERO).filter(time -> status.leader().isEmpty()),
            Duration.ZERO,
            new PeerFacts.Memory(1, 2),
            false,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            List.of(),
            new TreeMap<>()),
        SETTINGS);
  }

  public static Explanation withoutAnswer(String id, Problem.Kind kind) {
    return new Explanation(
        "kv", PeerId.of(id), Optional.empty(), List.of(Problem.of(kind, "is gone")));
  }
}
