/**
 * The command-line tool, the demos, and the migration from and to other journals. These packages
 * may use every layer of the library, and are shipped only in the executable jar.
 */
package io.pekkoraft.tool;
