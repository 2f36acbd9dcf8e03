package io.pekkoraft.internal.core.common.pekko;

import com.typesafe.config.Config;
import org.apache.pekko.event.EventStream;
import org.apache.pekko.remote.DefaultFailureDetectorRegistry;
import org.apache.pekko.remote.PhiAccrualFailureDetector;

/**
 * Pekko's failure detector, which knows the member that it monitors. Pekko 1.0 tells that only to
 * subclasses of its own detector.
 */
public abstract class AddressedFailureDetector extends PhiAccrualFailureDetector {
  private volatile String member = "";

  protected AddressedFailureDetector(Config config, EventStream events) {
    super(config, events);
  }

  /** The address of the member. On Pekko 1.0, this overrides the getter of a variable. */
  public final String address() {
    return member;
  }

  /** Called by Pekko 1.0: the setter of that variable. */
  public final void address_$eq(String address) {
    member = address;
  }

  /** Called since Pekko 1.1. */
  @Override
  public final void setAddress(String address) {
    member = address;
    super.setAddress(address);
  }

  /**
   * Lets Pekko use this detector once, to check that it calls one of the two private setters.
   * Discard the detector afterwards.
   *
   * @throws IllegalStateException if Pekko calls neither
   */
  public final void requireAddressFromPekko() {
    new DefaultFailureDetectorRegistry<String>(() -> this).heartbeat("probe");
    if (!member.equals("probe")) {
      throw new IllegalStateException(
          "This version of Pekko does not tell a failure detector its member, which downing by a"
              + " Raft quorum needs. Use a version from 1.0.3 to 1.7.");
    }
  }
}
