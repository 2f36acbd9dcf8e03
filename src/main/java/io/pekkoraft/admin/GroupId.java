package io.pekkoraft.admin;

import org.apache.pekko.annotation.ApiMayChange;

/**
 * Identifies a Raft group independently of its name. The id is a number, usually random, that is
 * chosen when the group is formed. It lets a peer recognize messages from a different group that
 * has the same name.
 */
@ApiMayChange
public record GroupId(long value) {
  /** Stands for no group, for example in the status of a peer that has not joined a group yet. */
  public static final GroupId NONE = new GroupId(0);

  /** Returns the id with the given value. Any value is allowed, and 0 yields {@link #NONE}. */
  public static GroupId of(long value) {
    return new GroupId(value);
  }

  @Override
  public String toString() {
    return equals(NONE) ? "none" : Long.toHexString(value);
  }
}
