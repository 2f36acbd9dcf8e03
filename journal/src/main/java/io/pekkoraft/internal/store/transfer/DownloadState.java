package io.pekkoraft.internal.store.transfer;

import static io.pekkoraft.internal.store.transfer.DownloadState.Event.CAUGHT_UP;
import static io.pekkoraft.internal.store.transfer.DownloadState.Event.DISK_TOO_SMALL;
import static io.pekkoraft.internal.store.transfer.DownloadState.Event.FILES_MISSING;
import static io.pekkoraft.internal.store.transfer.DownloadState.Event.FILES_PRESENT;
import static io.pekkoraft.internal.store.transfer.DownloadState.Event.INTERRUPTED;
import static io.pekkoraft.internal.store.transfer.DownloadState.Event.NOT_REQUESTED;
import static io.pekkoraft.internal.store.transfer.DownloadState.Event.SPACE_LIKELY;
import static io.pekkoraft.internal.store.transfer.DownloadState.Event.TURN_GRANTED;
import static io.pekkoraft.internal.store.transfer.DownloadState.Event.TURN_REFUSED;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The states of a {@link CheckpointDownload}, which copies a replica from another node (the
 * source), and all transitions between these states. The download fetches the files of a
 * <em>checkpoint</em> (a consistent snapshot of the source's database files), and then the batches
 * of writes that the source has applied since.
 *
 * <p>A download without failures passes through {@link #QUEUED}, {@link #OPENING}, {@link
 * #FETCHING} (unless the local replica already has the checkpoint's data), {@link #CATCHING_UP} and
 * {@link #STANDING_BY}. It can finish in any state, once the local Raft peer no longer needs it.
 * The downloads of a node normally run one at a time, and the download that is allowed to run is
 * said to have the <em>turn</em>.
 */
enum DownloadState {
  /**
   * The download waits until its peer requests it and no other download of the node is running. A
   * download that has been failing for some time does not count as running.
   */
  QUEUED,
  /** The download waits for the source to open a checkpoint. */
  OPENING,
  /** The download fetches those files of the checkpoint that are missing from the local disk. */
  FETCHING,
  /**
   * The download fetches the batches that follow the checkpoint, until it has caught up with the
   * source.
   */
  CATCHING_UP,
  /**
   * The download has caught up with the source, and stays available to the peer. The peer can
   * install a Raft snapshot from the leader only once the replica has all batches that the snapshot
   * covers. The leader, or its successor, may offer a newer snapshot in the meantime. The download
   * fetches further batches only if the offered snapshot requires them.
   */
  STANDING_BY,
  /**
   * The download was interrupted, and keeps its turn for the next attempt. If it has been failing
   * for some time, it can lose the turn to another download.
   */
  RETRYING,
  /**
   * The download has closed its checkpoint, because the local disk has too little free space for
   * the missing files.
   */
  WAITING_FOR_SPACE;

  /** The events that cause transitions between the states. */
  enum Event {
    /**
     * No other download is running, or this download still has the turn and has not been failing
     * for long.
     */
    TURN_GRANTED,
    /** Another download is running. */
    TURN_REFUSED,
    /** The checkpoint is newer than the local replica, so its files must be fetched. */
    FILES_MISSING,
    /** The local replica has all the data of the checkpoint. */
    FILES_PRESENT,
    /**
     * The source has sent a page of batches that is less than half full, which normally means that
     * it has few or no batches left.
     */
    CAUGHT_UP,
    /** The missing files do not fit on the disk. */
    DISK_TOO_SMALL,
    /**
     * The disk now has enough space, or so much time has passed that deletions may have made the
     * source replica smaller.
     */
    SPACE_LIKELY,
    /**
     * A step has failed, a request was lost, or the download has waited too long for the source to
     * apply the batches that the leader's snapshot covers.
     */
    INTERRUPTED,
    /**
     * The peer is not running, or has not requested the download since the node started. A download
     * can exist without a request, because a starting node picks up the unfinished copies on its
     * disk.
     */
    NOT_REQUESTED
  }

  private record Transition(Set<DownloadState> from, Event event, DownloadState to) {}

  private static final List<Transition> TRANSITIONS =
      List.of(
          new Transition(EnumSet.of(QUEUED, RETRYING), TURN_GRANTED, OPENING),
          new Transition(EnumSet.of(QUEUED, RETRYING), TURN_REFUSED, QUEUED),
          new Transition(EnumSet.of(OPENING), FILES_MISSING, FETCHING),
          new Transition(EnumSet.of(OPENING, FETCHING), FILES_PRESENT, CATCHING_UP),
          new Transition(EnumSet.of(CATCHING_UP), CAUGHT_UP, STANDING_BY),
          new Transition(EnumSet.of(FETCHING), DISK_TOO_SMALL, WAITING_FOR_SPACE),
          new Transition(EnumSet.of(WAITING_FOR_SPACE), SPACE_LIKELY, QUEUED),
          new Transition(EnumSet.of(OPENING, FETCHING, CATCHING_UP), INTERRUPTED, RETRYING),
          new Transition(EnumSet.of(RETRYING), INTERRUPTED, RETRYING),
          new Transition(EnumSet.of(QUEUED, STANDING_BY, WAITING_FOR_SPACE), INTERRUPTED, QUEUED),
          new Transition(EnumSet.allOf(DownloadState.class), NOT_REQUESTED, QUEUED));

  /**
   * Returns the state that follows this state when {@code event} occurs.
   *
   * @throws IllegalStateException if the event cannot occur in this state
   */
  DownloadState after(Event event) {
    return TRANSITIONS.stream()
        .filter(it -> it.event() == event && it.from().contains(this))
        .map(Transition::to)
        .findFirst()
        .orElseThrow(
            () -> new IllegalStateException("the state " + this + " has no event " + event));
  }

  /**
   * Returns true if a download in this state has the turn. The node's other downloads then wait for
   * it, unless it has been failing for some time.
   */
  boolean hasTurn() {
    return switch (this) {
      case OPENING, FETCHING, CATCHING_UP, RETRYING -> true;
      case QUEUED, STANDING_BY, WAITING_FOR_SPACE -> false;
    };
  }
}
