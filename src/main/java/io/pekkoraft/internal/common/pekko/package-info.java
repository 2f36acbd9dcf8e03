/**
 * All uses of classes that Pekko declares internal. These classes may change in any release of
 * Pekko, so check this package when the version changes.
 *
 * <p>May depend on Pekko and Jackson, but on no other package of this library.
 */
package io.pekkoraft.internal.common.pekko;
