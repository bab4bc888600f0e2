/**
 * The simulated network: one model of TCP behind Netty channels for servers, blocking sockets for clients, and message
 * connections for the Raft model.
 */
@NullMarked
package io.synap.server.simulation.network;

import org.jspecify.annotations.NullMarked;
