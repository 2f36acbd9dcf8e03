/**
 * The offset of Persistence Query on the replicated event store. The read journal is in {@code
 * javadsl} and {@code scaladsl}. May depend on Pekko and Jackson only.
 */
@NullMarked
package io.pekkoraft.persistence;

import org.jspecify.annotations.NullMarked;
