/**
 * The main benchmark: a bank on three nodes, with default settings and the public API. Each node
 * sends commands to random accounts, wherever these run.
 */
package io.pekkoraft.bench.application;
