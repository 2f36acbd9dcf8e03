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
 * The states of a {@link CheckpointDownload}, and all transitions between them. A download without
 * failures passes through {@link #QUEUED}, {@link #OPENING}, {@link #FETCHING}, {@link
 * #CATCHING_UP} and {@link #STANDING_BY}. It can end in any state, once its peer no longer needs
 * it.
 */
enum DownloadState {
  /** Waits for a request of its peer, and for the end of the node's other downloads. */
  QUEUED,
  /** Waits for the source to open a checkpoint. */
  OPENING,
  /** Fetches the files of the checkpoint that the disk lacks. */
  FETCHING,
  /** Pulls the batches after the checkpoint until the source has no more. */
  CATCHING_UP,
  /** Pulls only the batches that a snapshot needs. The next leader may offer a newer snapshot. */
  STANDING_BY,
  /** Was interrupted, and keeps its turn for the next attempt. */
  RETRYING,
  /** Has closed its checkpoint, because the disk is too small for the missing files. */
  WAITING_FOR_SPACE;

  /** The causes of transitions. */
  enum Event {
    /** No other download is running, or this one still has the turn. */
    TURN_GRANTED,
    /** Another download is running. */
    TURN_REFUSED,
    /** The checkpoint is newer than the replica. */
    FILES_MISSING,
    /** The replica has all data of the checkpoint. */
    FILES_PRESENT,
    /** The source has sent the last of its batches. */
    CAUGHT_UP,
    /** The missing files do not fit on the disk. */
    DISK_TOO_SMALL,
    /** The disk has enough space now, or deletions may have made the source smaller. */
    SPACE_LIKELY,
    /** A step has failed, a request was lost, or the source has stayed behind for too long. */
    INTERRUPTED,
    /** The peer is not running, or has not requested the download since the node started. */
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
   * Returns the state that follows this one.
   *
   * @throws IllegalStateException if the event can't occur in this state
   */
  DownloadState after(Event event) {
    return TRANSITIONS.stream()
        .filter(it -> it.event() == event && it.from().contains(this))
        .map(Transition::to)
        .findFirst()
        .orElseThrow(
            () -> new IllegalStateException("the state " + this + " has no event " + event));
  }

  /** Whether a download in this state has the turn, so that the node's other downloads wait. */
  boolean hasTurn() {
    return switch (this) {
      case OPENING, FETCHING, CATCHING_UP, RETRYING -> true;
      case QUEUED, STANDING_BY, WAITING_FOR_SPACE -> false;
    };
  }
}
