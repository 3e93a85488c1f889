/**
 * The test kit: servers and agents that run in the test's own JVM, on real Ratis, gRPC, TLS, SQLite and disks. See
 * docs/dev/testing.md.
 */
package io.holdfast.chaos.kit;
