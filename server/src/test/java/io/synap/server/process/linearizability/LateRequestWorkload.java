package io.synap.server.process.linearizability;

import io.synap.client.SynapClient;
import io.synap.server.Eventually;
import io.synap.server.process.ClusterProcesses;
import io.synap.server.testkit.RespClient;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a request takes effect before its definite reply, or never. Confined to one thread.
 *
 * <p>During a partition, a client of each member and transport deletes a missing key. After a definite reply, the key is set. It must
 * still exist when TCP has delivered everything that the partition held back.
 */
final class LateRequestWorkload implements ClusterWorkload, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LateRequestWorkload.class);
    private static final Duration DEADLINE = Duration.ofMinutes(3);

    private final ClusterProcesses members;
    private final String prefix;
    private final List<SynapClient> webSockets = new ArrayList<>();
    private final List<RespClient> respClients = new ArrayList<>();
    private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
    private final List<Future<?>> requests = new ArrayList<>();
    private final List<String> keysSetAfterReply = new CopyOnWriteArrayList<>();

    /** Writes once on each connection, so that each follower has its connections to the leader before the partition. */
    LateRequestWorkload(ClusterProcesses members, String prefix) throws IOException {
        this.members = members;
        this.prefix = prefix;
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            webSockets.add(SynapClient.connect(
                    members.address(i) + ":" + members.get(i).httpPort()));
            webSockets.get(i).within(DEADLINE).kv().blocking().set(prefix, "connected");
            respClients.add(members.connect(i, (int) DEADLINE.toMillis()));
            respClients.get(i).call("SET", prefix, "connected");
            var _ = members.http(i, "DELETE", "/kv/" + prefix, "");
        }
    }

    /** Sends the requests, and does not wait for their replies. */
    void start() {
        for (int i = 0; i < ClusterProcesses.COUNT; i++) {
            int member = i;
            String key = prefix + ":n" + member;
            setAfterReply(key + ":ws", () -> deleteByWebSocket(member, key + ":ws"));
            setAfterReply(key + ":resp", () -> deleteByResp(member, key + ":resp"));
            setAfterReply(key + ":http", () -> deleteByHttp(member, key + ":http"));
        }
    }

    /** @param delete returns whether its reply is definite */
    private void setAfterReply(String key, Callable<Boolean> delete) {
        requests.add(threads.submit(() -> {
            if (delete.call()) {
                members.write(key, "set after the reply");
                keysSetAfterReply.add(key);
            }
            return null;
        }));
    }

    /** The client retries until its member serves again. */
    private boolean deleteByWebSocket(int member, String key) {
        var _ = webSockets.get(member).within(DEADLINE).kv().blocking().delete(key);
        return true;
    }

    private boolean deleteByResp(int member, String key) {
        try {
            return respClients.get(member).call("DEL", key) instanceof Long;
        } catch (IOException e) {
            LOG.info("the outcome for {} is unknown: {}", key, e.toString());
            return false;
        }
    }

    /** Retries a numbered request until it succeeds, as the manual advises. */
    private boolean deleteByHttp(int member, String key) {
        String request = """
            {"command":"kv.del","payload":{"key":"%s"},"session":"%032x","number":1,"answered_below":1}\
            """.formatted(key, key.hashCode());
        Eventually.within(
                DEADLINE,
                () -> members.http(member, "POST", "/command", request).contains("\"success\":true"));
        return true;
    }

    /** Waits until each request has a reply or has failed. */
    void awaitReplies() throws Exception {
        for (Future<?> each : requests) {
            each.get();
        }
    }

    @Override
    public int size() {
        return keysSetAfterReply.size();
    }

    @Override
    public List<String> verify(RespClient leader) throws IOException {
        List<String> violations = new ArrayList<>();
        for (String key : keysSetAfterReply) {
            Object reply = leader.call("GET", key);
            if (reply instanceof RespClient.ErrorReply error) {
                throw new IOException(error.message());
            }
            if (reply == null) {
                violations.add(key + " was deleted after the reply to its delete");
            }
        }
        return violations;
    }

    @Override
    public void close() throws IOException {
        threads.shutdownNow();
        webSockets.forEach(SynapClient::close);
        for (RespClient each : respClients) {
            each.close();
        }
    }
}
