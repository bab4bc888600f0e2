package io.synap.server.transport.resp;

/** A connection for reports. Immutable. */
public record RespClientIdentity(
        long id, String address, String name, String lastCommand, long ageSeconds, long idleSeconds) {

    static RespClientIdentity of(RespClientState client, long nowMillis) {
        return new RespClientIdentity(
                client.id(),
                client.address(),
                client.name(),
                client.lastCommand(),
                (nowMillis - client.createdMillis()) / 1000,
                Math.max(0, nowMillis - client.activeMillis()) / 1000);
    }
}
