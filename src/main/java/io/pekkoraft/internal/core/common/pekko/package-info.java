/**
 * Contains all of the library's uses of classes that Pekko declares internal. Those classes may
 * change in any release of Pekko, so review this package whenever the Pekko version changes.
 */
package io.pekkoraft.internal.core.common.pekko;
