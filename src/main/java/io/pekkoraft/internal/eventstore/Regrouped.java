package io.pekkoraft.internal.eventstore;

/** A request has named a layout that no longer serves. It does not leave its node. */
public final class Regrouped extends RuntimeException {

  public Regrouped() {
    super("The number of groups has changed during the request. Repeat it.", null, false, false);
  }
}
