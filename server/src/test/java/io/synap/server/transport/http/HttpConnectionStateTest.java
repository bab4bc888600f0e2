package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.server.core.security.ClientIdentity;
import io.synap.server.core.security.EffectivePermissions;
import io.synap.server.transport.http.HttpConnectionState.Phase;
import io.synap.server.transport.http.header.TrustedProxies;
import io.vertx.core.http.HttpConnection;
import io.vertx.core.net.SocketAddress;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class HttpConnectionStateTest {
    private EffectivePermissions permissions = EffectivePermissions.ALL;

    private final ClientIdentity client = new ClientIdentity() {
        @Override
        public String user() {
            return "";
        }

        @Override
        public EffectivePermissions permissions() {
            return permissions;
        }

        @Override
        public boolean isValid() {
            return true;
        }
    };

    @Test
    void clientThatRevokesItsOwnPermissionsIsNotDisconnectedDuringThatRequest() {
        HttpConnectionState state =
                new HttpConnectionState(Runnable::run, 1, plain(), TrustedProxies.NONE, false, 0, client);
        List<HttpConnectionState> closed = new ArrayList<>();

        state.enterPhase(Phase.BUSY, 0);
        state.markAccountChange();
        permissions = EffectivePermissions.NONE;
        state.collectIfTimedOutOrRevoked(HttpServerFixture.LIMITS, 0, closed);
        assertThat(closed).isEmpty();

        state.enterPhase(Phase.IDLE, 0);
        state.enterPhase(Phase.BUSY, 0);
        state.collectIfTimedOutOrRevoked(HttpServerFixture.LIMITS, 0, closed);
        assertThat(closed).containsExactly(state);
    }

    private static HttpConnection plain() {
        return (HttpConnection) Proxy.newProxyInstance(
                HttpConnection.class.getClassLoader(),
                new Class<?>[] {HttpConnection.class},
                (_, method, _) -> switch (method.getName()) {
                    case "remoteAddress" -> SocketAddress.inetSocketAddress(1, "127.0.0.1");
                    case "isSsl" -> false;
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }
}
