package io.pekkoraft.admin;

import org.apache.pekko.annotation.ApiMayChange;

/**
 * Identifies a group independently of its name: a number, usually random, that is chosen when the
 * group is formed.
 */
@ApiMayChange
public record GroupId(long value) {
  /** Stands for no group, for example in the status of a peer that has not joined a group yet. */
  public static final GroupId NONE = new GroupId(0);

  /** The id with any value; 0 gives {@link #NONE}. */
  public static GroupId of(long value) {
    return new GroupId(value);
  }

  @Override
  public String toString() {
    return equals(NONE) ? "none" : Long.toHexString(value);
  }
}
