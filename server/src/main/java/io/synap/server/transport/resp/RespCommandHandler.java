package io.synap.server.transport.resp;

/** Executes one command: writes exactly one reply or suspends the connection. */
@FunctionalInterface
public interface RespCommandHandler {
    void execute(RespCommandContext call);
}
