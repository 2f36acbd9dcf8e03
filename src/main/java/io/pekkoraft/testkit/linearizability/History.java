package io.pekkoraft.testkit.linearizability;

import static io.pekkoraft.testkit.linearizability.Operation.NEVER;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The calls of clients and their results. A history records only the order of calls and returns,
 * not their times. Record a call before the command is sent, and its return after the reply has
 * arrived. Thread-safe.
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
   * Records that a request is sent.
   *
   * @param client the caller, as it is named in a report
   * @param request a {@link io.pekkoraft.Command} or a {@link io.pekkoraft.Query}
   */
  public synchronized Call called(Object client, Object request) {
    var call = new Call(new Operation(client, request, ++lastPosition, NEVER, Optional.empty()));
    calls.add(call);
    return call;
  }

  /**
   * All operations that may have taken effect, in the order of their calls. A call that has not
   * ended counts as an operation with an unknown outcome.
   */
  public synchronized List<Operation> operations() {
    return calls.stream().filter(call -> !call.refused).map(call -> call.operation).toList();
  }

  /** The position of the latest call or return; 0 if there is none. */
  public synchronized long position() {
    return lastPosition;
  }

  /**
   * A pending call. At most one of {@link #returned}, {@link #unknown} and {@link #refused} may be
   * invoked, once; a second invocation throws {@link IllegalStateException}.
   */
  public final class Call {
    private Operation operation;
    private boolean ended;
    private boolean refused;

    private Call(Operation operation) {
      this.operation = operation;
    }

    /** Records that the reply has arrived. */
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
     * Records that the outcome is unknown: the request may take effect at any time after its call,
     * or never.
     */
    public void unknown() {
      synchronized (History.this) {
        end();
      }
    }

    /** Records that the request has certainly not taken effect. */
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
