package io.pekkoraft.internal.entity.region;

/** Receives the outcome of a command to an entity: handled or failed. */
public interface DeliveryListener {
  /** The command has failed, and the entity sends no reply. */
  void failed(Throwable reason);

  /** The command was handled; its reply, if it has one, has been sent. */
  default void handled() {}

  /**
   * Another node has handled the command.
   *
   * @param outcome as {@link InboundCommand} writes it
   */
  default void handledRemotely(byte[] outcome) {
    handled();
  }
}
