package io.synap.server.lifecycle;

import io.synap.extension.http.WebhookSignature;
import io.synap.protocol.error.SynapException;
import io.synap.protocol.text.FilePaths;
import io.synap.server.config.RealtimeConfig;
import io.synap.server.config.SynapConfig;
import io.synap.server.control.account.SecretFile;
import io.synap.server.core.dispatch.HookNamespaceAuthorizer;
import io.synap.server.core.hook.HookClient;
import io.synap.server.core.hook.HookMetrics;
import io.synap.server.core.hook.HookSettings;
import io.synap.server.core.metrics.MetricSourceRegistry;
import io.synap.server.transport.http.SubscriptionTransport;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Semaphore;

/** Gives each event loop of HTTP the rules of namespaces and a client for hooks. No state. */
final class HookWiring {
    private HookWiring() {}

    /**
     * Nothing if the configuration has no namespace and no hook.
     *
     * @throws IOException as {@link #secret}
     */
    static List<SubscriptionTransport.Factory> of(SynapConfig config, MetricSourceRegistry telemetry)
            throws IOException {
        RealtimeConfig realtime = config.realtime();
        String secret = secret(realtime);
        if (realtime.namespaces().isEmpty() && !realtime.connectHook()) {
            return List.of();
        }
        HookSettings settings = new HookSettings(
                realtime.readNamespaces(),
                realtime.hookUrl().orElse(""),
                secret,
                realtime.connectHook(),
                realtime.disconnectHook(),
                realtime.headers(),
                realtime.cookies(),
                realtime.readGrants(),
                config.auth().auditRoom(),
                realtime.timeoutMillis(),
                realtime.connectionsMax(),
                Math.toIntExact(realtime.answerBytesMax()));
        Semaphore places = new Semaphore(realtime.callsMax());
        HookMetrics metrics = new HookMetrics(() -> realtime.callsMax() - places.availablePermits());
        telemetry.add(metrics);
        return List.of(loop -> {
            HookClient hookClient = new HookClient(
                    settings, places, metrics, loop.node().clock(), loop.vertx().getOrCreateContext());
            loop.commands().setAuthorizer(new HookNamespaceAuthorizer(loop.commands(), hookClient));
            return new SubscriptionTransport() {
                @Override
                public Future<Void> stop() {
                    return hookClient.stop();
                }
            };
        });
    }

    /**
     * Checks that the hooks have what they need. Returns the secret that signs them; empty if there is none.
     *
     * @throws IOException if its file cannot be read, or has something else
     */
    static String secret(RealtimeConfig realtime) throws IOException {
        realtime.ensureComplete();
        if (realtime.secretFile().isEmpty()) {
            return "";
        }
        String secret = SecretFile.read(FilePaths.of(realtime.secretFile().get()), 1);
        try {
            var _ = WebhookSignature.key(secret);
        } catch (SynapException wrong) {
            throw new IOException("realtime.secret_file: " + wrong.getMessage(), wrong);
        }
        return secret;
    }
}
