/**
 * For actors and test probes that talk to a peer or a client directly: their messages. {@code
 * io.pekkoraft.javadsl} offers the same requests as methods.
 */
@NullMarked
package io.pekkoraft.protocol;

import org.jspecify.annotations.NullMarked;
