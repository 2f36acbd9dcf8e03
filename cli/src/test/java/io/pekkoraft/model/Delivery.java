package io.pekkoraft.model;

import io.pekkoraft.model.History.Stored;
import org.apache.pekko.persistence.query.EventEnvelope;
import org.apache.pekko.persistence.query.Sequence;

/** An event that a persistence query has delivered, together with its offset. */
record Delivery(Stored event, long offset) {
  static Delivery of(EventEnvelope envelope) {
    return new Delivery(
        new Stored(envelope.persistenceId(), envelope.sequenceNr(), envelope.event()),
        ((Sequence) envelope.offset()).value());
  }

  static Delivery of(org.apache.pekko.persistence.query.typed.EventEnvelope<?> envelope) {
    return new Delivery(
        new Stored(envelope.persistenceId(), envelope.sequenceNr(), envelope.event()),
        ((Sequence) envelope.offset()).value());
  }
}
