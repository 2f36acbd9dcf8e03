/**
 * Mutation tests, which show that the simulation detects mistakes in the implementation.
 *
 * <p>A mutant is an edit of the main source code that breaks one rule of the Raft paper, the thesis
 * or this library. Each mutant names a test scenario that must fail when the edit is applied.
 *
 * <p>This package depends on the simulator in {@code io.pekkoraft.testkit}.
 */
package io.pekkoraft.mutants;
