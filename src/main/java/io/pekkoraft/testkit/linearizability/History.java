package io.pekkoraft.testkit.linearizability;

import static io.pekkoraft.testkit.linearizability.Operation.NEVER;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * A record of the requests that clients have sent and of their results, which {@link
 * Linearizability} can check. A history records only the order of calls and returns, not their
 * times. Record a call before the request is sent, and record its return after the reply has
 * arrived. This class is thread-safe.
 *
 * <pre>{@code
 * var add = history.called("client 1", new Add(1));
 * counter.propose(new Add(1)).thenAccept(add::returned);
 * var get = history.called("client 2", new Get());
 * counter.read(new Get()).thenAccept(get::returned);
 * }</pre>
 */
public final class History {
  private final List<Call> calls = new ArrayList<>();
  private long lastPosition;

  /**
   * Records that a client is about to send a request.
   *
   * @param client the caller, whose string form appears in failure reports
   * @param request a {@link io.pekkoraft.Command} or a {@link io.pekkoraft.Query}
   * @return the handle with which to record the outcome of the request
   */
  public synchronized Call called(Object client, Object request) {
    var call = new Call(new Operation(client, request, ++lastPosition, NEVER, Optional.empty()));
    calls.add(call);
    return call;
  }

  /**
   * Returns all operations that may have taken effect, in the order of their calls. Calls that were
   * marked as {@linkplain Call#refused refused} are omitted. A call whose outcome has not been
   * recorded yet counts as an operation with an unknown outcome.
   */
  public synchronized List<Operation> operations() {
    return calls.stream().filter(call -> !call.refused).map(call -> call.operation).toList();
  }

  /**
   * Returns the position of the most recent call or return, or 0 if the history is empty. Calls and
   * returns are numbered consecutively from 1, in the order in which they are recorded.
   */
  public synchronized long position() {
    return lastPosition;
  }

  /**
   * A handle with which to record the outcome of one call. Invoke at most one of {@link #returned},
   * {@link #unknown} and {@link #refused}, and only once. A second invocation throws {@link
   * IllegalStateException}.
   */
  public final class Call {
    private Operation operation;
    private boolean ended;
    private boolean refused;

    private Call(Operation operation) {
      this.operation = operation;
    }

    /**
     * Records that the reply has arrived.
     *
     * @param result the result that the reply contains, which must not be null
     */
    public void returned(Object result) {
      Objects.requireNonNull(result, "result must not be null");
      synchronized (History.this) {
        end();
        operation =
            new Operation(
                operation.client(),
                operation.request(),
                operation.called(),
                ++lastPosition,
                Optional.of(result));
      }
    }

    /**
     * Records that the outcome is unknown, for example after a timeout. The request may take effect
     * at any time after its call, or never.
     */
    public void unknown() {
      synchronized (History.this) {
        end();
      }
    }

    /**
     * Records that the request has definitely not taken effect. The linearizability check ignores
     * such a request.
     */
    public void refused() {
      synchronized (History.this) {
        end();
        refused = true;
      }
    }

    private void end() {
      if (ended) {
        throw new IllegalStateException("This operation has already ended: " + operation);
      }
      ended = true;
    }
  }
}
