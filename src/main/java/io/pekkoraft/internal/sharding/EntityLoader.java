package io.pekkoraft.internal.sharding;

import io.pekkoraft.RaftException.CommandRefused;
import io.pekkoraft.internal.sharding.GroupCommand.SetAside;
import io.pekkoraft.internal.sharding.GroupResult.EntityLoaded;
import io.pekkoraft.internal.util.ApplicationCode.ApplicationFailure;
import java.util.function.Consumer;

/**
 * Restores the state of an entity from the stored state and events. If this fails in a way that
 * would recur on every node, the entity is set aside until a later attempt succeeds.
 *
 * @param report proposes a command to the entity's group, without waiting for a result
 */
record EntityLoader<State>(
    EntityHandlers<?, ?, State> handlers, PayloadCodec payloadCodec, Consumer<SetAside> report) {
  /**
   * @throws CommandRefused when the entity can't be loaded
   */
  State load(String id, EntityLoaded stored) {
    var isSetAside = !stored.setAsideReason().isEmpty();
    try {
      var state = handlers.load(stored.state(), stored.events(), payloadCodec);
      if (isSetAside) {
        report.accept(new SetAside(id, stored.current(), "")); // Clears the set-aside mark.
      }
      return state;
    } catch (ApplicationFailure failure) {
      if (failure.isDeterministic() && !isSetAside) {
        report.accept(new SetAside(id, stored.current(), failure.getMessage()));
      }
      throw refusal(id, failure);
    }
  }

  private static CommandRefused refusal(String id, ApplicationFailure failure) {
    return new CommandRefused(
        CommandRefused.Reason.SET_ASIDE,
        "Entity "
            + id
            + " can't be loaded, so its commands are refused. No data is lost. "
            + (failure.isDeterministic()
                ? "Other entities are not affected. Deploy code that can read the entity, or"
                    + " repair or delete it with `pekko-raft ctl replace-entity` or"
                    + " `delete-entity`. "
                : "Another node may be able to load it. Fix this error on the node that leads"
                    + " the entity's group: ")
            + failure.getMessage(),
        failure);
  }
}
