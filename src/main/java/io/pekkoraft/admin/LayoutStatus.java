package io.pekkoraft.admin;

import java.util.List;
import java.util.Optional;
import org.apache.pekko.annotation.DoNotInherit;

/**
 * A report of the event groups that serve, which are called a <em>layout</em>, and of the
 * regrouping that replaces them by another number of groups.
 */
@DoNotInherit
public interface LayoutStatus {

  /** The names of the event groups that serve, in the order of their slices. */
  List<String> groups();

  /**
   * Whether the number of groups does not change by itself, because an operator has chosen it, or a
   * regrouping was cancelled.
   */
  boolean pinned();

  /** The regrouping that is under way. */
  Optional<Regrouping> regrouping();

  /** How the last regrouping has ended; empty while one is under way, and before the first. */
  Optional<End> lastEnd();

  /**
   * Why the regrouping under way waits, or why none begins although one is needed, as sentences
   * that say what would help.
   */
  Optional<String> whyWaiting();

  /** A change of the number of groups. It copies all data into new groups. */
  @DoNotInherit
  interface Regrouping {

    /** The names of the groups that are replaced. */
    List<String> oldGroups();

    /** The names of the groups that replace them. They change if the copy has to begin again. */
    List<String> newGroups();

    /** How far it has come. */
    Phase phase();

    /** An estimate of the data that is copied, from 0 to 100. */
    int percent();
  }

  /** The phases of a regrouping, in their order. */
  enum Phase {
    /** The old groups serve, and the new ones are filled. */
    COPYING,

    /**
     * Requests wait while the new groups get the last writes. If that takes too long, the old
     * groups serve again, and the phase is {@link #COPYING}.
     */
    SEALING,

    /** The new groups serve. The old ones are deleted as soon as nothing needs them. */
    SWITCHED
  }

  /** How a regrouping has ended. In all cases but the first, the old groups still serve. */
  enum End {
    /** The new groups serve, and the old ones are deleted. */
    FINISHED,

    /** An operator has cancelled it, or has pinned the number after it had cancelled itself. */
    CANCELLED,

    /** It has cancelled itself, because a disk was nearly full. */
    OUT_OF_SPACE,

    /** The recovery of a lost quorum has cancelled it. */
    QUORUM_LOST,
    /** Its copy stood still, and had deleted data whose erasure was due. */
    ERASURE_DUE
  }
}
