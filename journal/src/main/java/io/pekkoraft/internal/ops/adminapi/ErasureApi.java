package io.pekkoraft.internal.ops.adminapi;

import com.fasterxml.jackson.annotation.JsonInclude;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.Nulls;
import io.pekkoraft.internal.core.common.values.WrittenAsWord;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * The request and response bodies of the admin routes that {@code pekko-raft ctl erase} and {@code
 * ctl release-outvoted} call. Deleting data only hides it from readers. An <em>erasure</em> also
 * removes its bytes from the files of the nodes.
 */
public interface ErasureApi {
  /**
   * A request that all nodes erase deleted data from their files now. For a limited time, the event
   * store retains deleted events for the projections that have not processed them yet. Each node
   * therefore waits for the projections before it starts erasing.
   *
   * @param id a new id for each erasure. Repeating a request with the same id normally does not
   *     start another erasure
   * @param namespace the namespace of {@code entity}, which identifies its tenant, or empty for the
   *     default namespace
   * @param entity the persistence id of a deleted entity. The erasure then waits for the
   *     projections to process only that entity's events. Other deleted data is erased too, unless
   *     the store still retains it. If the value is empty, the erasure waits for the projections to
   *     process all deleted events
   * @param force whether to proceed without waiting for the projections. A projection may then miss
   *     deleted events that it has not processed yet
   */
  @JsonInclude(JsonInclude.Include.NON_ABSENT)
  record ErasureRequest(
      UUID id, Optional<String> namespace, Optional<String> entity, boolean force) {
    /** Returns a new request that covers all data that has been deleted so far. */
    public static ErasureRequest ofAll() {
      return new ErasureRequest(UUID.randomUUID(), Optional.empty(), Optional.empty(), false);
    }
  }

  enum State implements WrittenAsWord {
    ERASED,
    ERASING,
    /**
     * The node is not known to be working on this request, for example because it is down or has
     * restarted. Even without a request, a running node normally erases deleted data within the
     * time {@code pekko-raft.event-store.erase-within}.
     */
    ABSENT
  }

  /**
   * The progress of one node with a requested erasure.
   *
   * @param detail a description for the operator of what the node is doing or waiting for, or the
   *     empty string if the node has finished
   */
  record Progress(State state, String detail) {
    public static final Progress ERASED = new Progress(State.ERASED, "");

    public static Progress absent(String detail) {
      return new Progress(State.ABSENT, detail);
    }
  }

  /**
   * The response to {@code ctl release-outvoted}, which allows a node to delete the files that it
   * has kept of replicas whose data differed from the majority.
   *
   * @param directories the directories that have been released for deletion
   */
  record Released(List<String> directories) {}

  record NodeProgress(String node, Progress progress) {}

  /**
   * A view or a snapshot plugin that may have data of an erased entity. Only the application knows
   * whether it does.
   *
   * @param description a sentence for the operator
   */
  record Unchecked(String name, String description) {}

  /**
   * The progress of a requested erasure in the whole cluster.
   *
   * <p>If the cluster has an archive (a continuous backup), the erasure is recorded there once no
   * node is {@link State#ERASING}. A standby (a copy of the cluster's data that is kept up to date
   * from the archive) then erases its files too.
   *
   * @param nodes one entry for each data directory (the directory in which a node stores its data)
   *     in the cluster. An additional entry named {@code archive} is present if the attempt to
   *     record the erasure in the archive has failed or timed out
   * @param unchecked the places outside the entity that may have its data. The list is empty while
   *     a node is erasing
   * @param hasOutcome false if the node has not looked for such places, as in version 0.4.0
   */
  record ErasureReport(
      List<NodeProgress> nodes,
      @JsonSetter(nulls = Nulls.AS_EMPTY) List<Unchecked> unchecked,
      boolean hasOutcome) {
    public ErasureReport(List<NodeProgress> nodes) {
      this(nodes, List.of(), false);
    }

    /**
     * Returns sentences that name the places where data of the entity may remain, or empty if
     * {@code confirmed} contains the names of all such places.
     *
     * @param howToConfirm returns the instruction for confirming the given names
     */
    public Optional<String> unconfirmed(
        Collection<String> confirmed, Function<List<String>, String> howToConfirm) {
      if (unchecked.stream().allMatch(it -> confirmed.contains(it.name()))) {
        return Optional.empty();
      }
      return Optional.of(
          unchecked.stream()
              .filter(it -> !confirmed.contains(it.name()))
              .map(Unchecked::description)
              .collect(
                  Collectors.joining(
                      " ",
                      "The entity is erased from the event store, but its data may remain. ",
                      " When that data is gone, "
                          + howToConfirm.apply(unchecked.stream().map(Unchecked::name).toList()))));
    }

    /** Returns the nodes that are still working on the erasure. */
    public List<NodeProgress> erasing() {
      return nodes.stream().filter(it -> it.progress().state() == State.ERASING).toList();
    }

    /**
     * Returns the nodes that have not completed the erasure, whether they are still working on it
     * or are {@link State#ABSENT}.
     */
    public List<NodeProgress> remaining() {
      return nodes.stream().filter(it -> it.progress().state() != State.ERASED).toList();
    }
  }
}
