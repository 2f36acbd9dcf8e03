/** For projections and other readers of events, in Scala: the read journal of Persistence Query. */
@NullMarked
package io.pekkoraft.persistence.scaladsl;

import org.jspecify.annotations.NullMarked;
