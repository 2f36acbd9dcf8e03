/**
 * The messages that a peer (a member of a Raft group) and a Raft client accept. They are intended
 * for actors and test probes that communicate with these actors directly. The package {@code
 * io.pekkoraft.javadsl} offers methods for most of these requests.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.protocol;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
