package io.pekkoraft.internal.recovery.backup;

import io.pekkoraft.internal.core.common.util.SystemClock;
import io.pekkoraft.internal.recovery.backup.RemotePlainGroups.Survey;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorSystem;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides which plain groups one backup must contain. No table lists these groups, so only a node
 * itself knows which of them it runs. If a node does not answer, for example because it is down or
 * runs release 0.4.0, nobody can tell whether the backup is complete. Thread-safe.
 */
final class PlainGroupSearch {
  private static final Logger LOG = LoggerFactory.getLogger(PlainGroupSearch.class);

  /** Long enough for a node that has just started to connect. */
  private static final Duration PATIENCE = Duration.ofSeconds(5);

  private static final Duration BACKOFF = Duration.ofMillis(500);

  private final ActorSystem<?> system;
  private final BackupNode node;
  private final BackupExclusions exclusions;

  /** Kept for a restart of the backup, which is typically caused by the failure of a node. */
  private final Map<Address, List<RemotePlainGroups.Running>> answers = new ConcurrentHashMap<>();

  private volatile List<String> tolerated = List.of();

  PlainGroupSearch(ActorSystem<?> system, BackupNode node, BackupExclusions exclusions) {
    this.system = system;
    this.node = node;
    this.exclusions = exclusions;
  }

  boolean isWanted(String group) {
    return BackupSource.isWanted(system, group) && !exclusions.groups().contains(group);
  }

  /**
   * Returns the nodes that run each wanted group. The result fails if a node that is not excluded
   * does not answer, if a group has data but does not run, if a group of the last backup is
   * missing, or if a name is ambiguous.
   */
  CompletableFuture<SortedMap<String, List<Address>>> find(BooleanSupplier isCancelled) {
    return BackupRetries.patiently(
            () -> node.surveyPlainGroups(answers).thenApply(this::requireAnswers),
            PATIENCE,
            BACKOFF,
            SystemClock.of(system),
            isCancelled)
        .thenApply(this::hostsOf);
  }

  /**
   * Works like {@link #find}, but tolerates silent nodes and nodes with stopped groups, because the
   * journal's archive may need a base backup before they return. The archive records these {@link
   * #silentNodes}.
   */
  CompletableFuture<SortedMap<String, List<Address>>> findForArchive() {
    return node.surveyPlainGroups(answers)
        .thenApply(survey -> {
          tolerated = survey.incomplete();
          if (!tolerated.isEmpty()) {
            LOG.warn(
                "The nodes {} do not report their plain groups or have not spawned them, so this"
                    + " base backup lacks any plain group that runs only there.",
                tolerated);
          }
          return hostsOf(survey);
        });
  }

  List<String> silentNodes() {
    return tolerated;
  }

  private Survey requireAnswers(Survey survey) {
    var silent = survey.silent().stream().filter(it -> !exclusions.nodes().contains(it)).toList();
    if (!silent.isEmpty()) {
      throw new IllegalStateException(
          "The nodes "
              + silent
              + " do not report their plain groups, because they are unreachable, run release 0.4.0"
              + " or lack the cluster module. "
              + BackupExclusions.adviceFor(silent));
    }
    for (var group : survey.stopped().entrySet()) {
      if (isWanted(group.getKey())) {
        throw RemotePlainGroups.missing(
            group.getKey(),
            "Node "
                + group.getValue()
                + " has its data, but no node runs it. Spawn the group, or delete it.");
      }
    }
    return survey;
  }

  private SortedMap<String, List<Address>> hostsOf(Survey survey) {
    for (var name : survey.ambiguous()) {
      if (isWanted(name)) {
        throw RemotePlainGroups.missing(
            name, "Different nodes run different groups of this name. Give each its own name.");
      }
    }
    var own = BackupSource.plainGroups(system);
    for (var name : node.lastPlainGroups()) {
      if (isWanted(name) && !own.contains(name) && !survey.hosts().containsKey(name)) {
        throw RemotePlainGroups.missing(
            name,
            "The last backup had the group, but no node reports it now."
                + (survey.silent().isEmpty()
                    ? ""
                    : " These nodes do not answer: " + String.join(", ", survey.silent()) + "."));
      }
    }
    var hosts = new TreeMap<>(survey.hosts());
    hosts.keySet().removeIf(name -> !isWanted(name));
    return hosts;
  }
}
