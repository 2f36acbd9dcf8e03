/**
 * For tests that record the calls and replies of clients: checks whether such a history is
 * linearizable, with the state machine as the specification (Herlihy and Wing 1990).
 *
 * <p>It does not depend on the simulator, so it can also check histories of real clusters.
 */
@ApiMayChange
package io.pekkoraft.testkit.linearizability;

import org.apache.pekko.annotation.ApiMayChange;
