package io.pekkoraft.internal.core.common.pekko;

import com.typesafe.config.Config;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.remote.DefaultFailureDetectorRegistry;
import org.apache.pekko.remote.PhiAccrualFailureDetector;

/**
 * A subclass of Pekko's phi accrual failure detector that knows the address of the cluster member
 * that it monitors. {@code QuorumFailureDetector} extends this class because it needs that address.
 *
 * <p>Pekko 1.0 passes the address only to subclasses of its own detector, and later versions pass
 * it through a different internal method. This class supports both mechanisms.
 */
public abstract class AddressedFailureDetector extends PhiAccrualFailureDetector {
  private volatile String member = "";

  protected AddressedFailureDetector(Config config, EventStream events) {
    super(config, events);
  }

  /**
   * Returns the address of the monitored member, or an empty string if Pekko has not set it yet. On
   * Pekko 1.0, this method overrides the getter of the superclass's Scala variable {@code address}.
   */
  public final String address() {
    return member;
  }

  /**
   * Sets the address of the monitored member on Pekko 1.0, where this method overrides the setter
   * of the superclass's Scala variable {@code address}.
   */
  public final void address_$eq(String address) {
    member = address;
  }

  /** Sets the address of the monitored member on Pekko 1.1 and later. */
  @Override
  public final void setAddress(String address) {
    member = address;
    super.setAddress(address);
  }

  /**
   * Checks that the running version of Pekko passes the member's address to this detector through
   * one of the two internal setters. The check records a dummy heartbeat, so the detector must be
   * discarded afterward.
   *
   * @throws IllegalStateException if Pekko calls neither setter
   */
  public final void requireAddressFromPekko() {
    new DefaultFailureDetectorRegistry<String>(() -> this).heartbeat("probe");
    if (!member.equals("probe")) {
      throw new IllegalStateException(
          "This version of Pekko does not pass the monitored member's address to a failure"
              + " detector. Downing by a Raft quorum needs that address. Use a version of Pekko"
              + " that docs/reference/dependencies.md lists.");
    }
  }
}
