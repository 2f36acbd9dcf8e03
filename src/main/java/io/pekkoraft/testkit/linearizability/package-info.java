/**
 * A linearizability checker for tests that record the calls and replies of clients. It checks
 * whether such a history is linearizable, using the application's state machine as the
 * specification (Herlihy and Wing 1990). Record the calls in a {@link
 * io.pekkoraft.testkit.linearizability.History}, and check them with {@link
 * io.pekkoraft.testkit.linearizability.Linearizability}.
 *
 * <p>This package does not depend on the simulator, so it can also check the histories of real
 * clusters.
 */
@ApiMayChange
package io.pekkoraft.testkit.linearizability;

import org.apache.pekko.annotation.ApiMayChange;
