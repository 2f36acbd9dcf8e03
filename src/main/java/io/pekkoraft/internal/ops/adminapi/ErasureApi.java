package io.pekkoraft.internal.ops.adminapi;

import com.fasterxml.jackson.annotation.JsonInclude;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** The requests and replies of {@code ctl erase}. */
public interface ErasureApi {
  /**
   * @param id new for each erasure. Repeating a request begins no further one
   * @param entity the erasure waits only for the projections of this deleted entity; empty for all
   * @param force whether it ends the wait for projections, which then miss the deleted events
   */
  @JsonInclude(JsonInclude.Include.NON_ABSENT)
  record ErasureRequest(
      UUID id, Optional<String> namespace, Optional<String> entity, boolean force) {
    /** For all that is deleted so far. */
    public static ErasureRequest ofAll() {
      return new ErasureRequest(UUID.randomUUID(), Optional.empty(), Optional.empty(), false);
    }
  }

  enum State {
    ERASED,
    ERASING,
    /** The node does not work on this request. Its deadline still applies. */
    ABSENT
  }

  /**
   * @param detail a sentence about the node; empty if it is done
   */
  record Progress(State state, String detail) {
    public static final Progress ERASED = new Progress(State.ERASED, "");

    public static Progress absent(String detail) {
      return new Progress(State.ABSENT, detail);
    }
  }

  /**
   * @param directories the outvoted ones that {@code ctl release-outvoted} has released
   */
  record Released(List<String> directories) {}

  record NodeProgress(String node, Progress progress) {}

  /**
   * @param nodes one for each data directory
   */
  record ErasureReport(List<NodeProgress> nodes) {
    /** The nodes that are at work. */
    public List<NodeProgress> erasing() {
      return nodes.stream().filter(it -> it.progress().state() == State.ERASING).toList();
    }

    /** The nodes that are at work or absent. */
    public List<NodeProgress> remaining() {
      return nodes.stream().filter(it -> it.progress().state() != State.ERASED).toList();
    }
  }
}
