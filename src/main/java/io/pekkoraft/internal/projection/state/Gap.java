package io.pekkoraft.internal.projection.state;

/**
 * What one generation of a projection lacks, because events were swept before it had read them.
 *
 * @param acceptedTo the application or an operator has accepted that events up to this offset are
 *     missing; 0 if not
 * @param isMissed whether it has missed other events
 * @param consentTo an operator would accept missing events up to this offset, but none is known to
 *     be missing; 0 if not. It is not exported, so after an import the operator is asked again
 */
public record Gap(long acceptedTo, boolean isMissed, long consentTo) {
  public static final Gap NONE = new Gap(0, false);

  public Gap(long acceptedTo, boolean isMissed) {
    this(acceptedTo, isMissed, 0);
  }

  public boolean hasUnusedConsent() {
    return consentTo > acceptedTo;
  }

  public Gap withAcceptedTo(long offset) {
    return new Gap(Math.max(acceptedTo, offset), isMissed, consentTo);
  }

  public Gap withConsentTo(long offset) {
    return new Gap(acceptedTo, isMissed, offset);
  }

  public Gap missed() {
    return new Gap(acceptedTo, true, consentTo);
  }
}
