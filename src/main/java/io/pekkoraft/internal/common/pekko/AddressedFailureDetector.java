package io.pekkoraft.internal.common.pekko;

import com.typesafe.config.Config;
import org.apache.pekko.event.EventStream;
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
}
