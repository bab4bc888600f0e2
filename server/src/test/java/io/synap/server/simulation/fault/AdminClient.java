package io.synap.server.simulation.fault;

import io.synap.server.simulation.client.HttpConnection;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.runtime.Simulator;
import java.io.IOException;
import java.time.Duration;

/** Calls the admin API over the simulated network, with a connection for each request. Any simulated thread may use it. */
public final class AdminClient {
    private static final Duration TIMEOUT = Duration.ofSeconds(15);
    private static final int NO_RESPONSE = 0;
    private static final int TRACED_CHARACTERS_MAX = 200;

    private final Simulator simulator;
    private final SimulatedNetwork network;

    AdminClient(Simulator simulator, SimulatedNetwork network) {
        this.simulator = simulator;
        this.network = network;
    }

    /** Returns the response; after a connection failure, its status is 0 and its body is the reason. */
    public HttpConnection.Response get(SimulatedNode node, String path) {
        return request(node, "GET", path, "");
    }

    /**
     * Sends a cluster command, and returns whether it is known to have succeeded.
     *
     * @param body JSON with single quotes
     */
    public boolean post(SimulatedNode node, String command, String body) {
        return post(node, "/api/v1/cluster/", command, body);
    }

    /** Promotes a replica, and returns whether that is known to have succeeded. */
    public boolean promote(SimulatedNode replica) {
        return post(replica, "/api/v1/replication/", "promote", "{}");
    }

    private boolean post(SimulatedNode node, String prefix, String command, String body) {
        simulator.trace("operator", command + " " + body + " on " + node);
        HttpConnection.Response response = request(node, "POST", prefix + command, body.replace('\'', '"'));
        String text = response.body().substring(0, Math.min(response.body().length(), TRACED_CHARACTERS_MAX));
        simulator.trace("operator", command + " " + body + " returns " + response.status() + " " + text);
        return response.status() == 200;
    }

    private HttpConnection.Response request(SimulatedNode node, String method, String path, String body) {
        try (HttpConnection connection = new HttpConnection(network, node.host().address(), TIMEOUT)) {
            return connection.request(method, path, body);
        } catch (IOException e) {
            return new HttpConnection.Response(NO_RESPONSE, e.toString());
        }
    }
}
