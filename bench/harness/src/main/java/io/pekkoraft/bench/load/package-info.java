/** The cases, the load generator that all systems share, and the use of resources. */
package io.pekkoraft.bench.load;
