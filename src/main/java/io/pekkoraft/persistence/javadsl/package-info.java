/** For projections and other readers of events, in Java: the read journal of Persistence Query. */
@NullMarked
package io.pekkoraft.persistence.javadsl;

import org.jspecify.annotations.NullMarked;
