/**
 * For actors and test probes that talk to a peer or a client directly: their messages. {@code
 * io.pekkoraft.javadsl} offers the same requests as methods.
 */
@ApiMayChange
@NullMarked
package io.pekkoraft.protocol;

import org.apache.pekko.annotation.ApiMayChange;
import org.jspecify.annotations.NullMarked;
