/**
 * The command line, the demos and the migration. They may use every layer of the library, and ship
 * only in the executable jar.
 */
package io.pekkoraft.tool;
