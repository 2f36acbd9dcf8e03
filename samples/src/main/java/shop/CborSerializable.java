package shop;

/** Marks the messages, events and states that Jackson serializes; see application.conf. */
public interface CborSerializable {}
