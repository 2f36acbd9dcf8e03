/**
 * All uses of classes that Pekko declares internal. These classes may change in any release of
 * Pekko, so check this package when the version changes.
 */
package io.pekkoraft.internal.core.common.pekko;
