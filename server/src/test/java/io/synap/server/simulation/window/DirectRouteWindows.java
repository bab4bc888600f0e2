package io.synap.server.simulation.window;

import static java.util.Objects.requireNonNull;

import io.synap.protocol.HashSlots;
import io.synap.protocol.error.ErrorCode;
import io.synap.server.core.node.DataNode;
import io.synap.server.core.topology.DirectRoute;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.simulation.cluster.SimulatedNode;
import io.synap.server.simulation.invariant.SafetyRule;
import io.synap.server.simulation.network.Interception;
import io.synap.server.simulation.network.Ports;
import io.synap.server.simulation.network.SimulatedNetwork;
import io.synap.server.simulation.window.Window.MissedException;
import io.synap.server.simulation.window.WindowClient.Transport;
import io.synap.server.transport.http.header.HeaderNames;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;

/**
 * The scripts for a follower of the other group, which sends some requests directly to the shard's owner, and the rest to
 * its own leader. Confined to the window's thread.
 */
final class DirectRouteWindows {
    /** Longer than the timeout of a heartbeat, and shorter than that of a session. */
    private static final Duration REPEAT_TIME = Duration.ofSeconds(5);

    /** Shorter than the timeout of a connection attempt. */
    private static final Duration PROMPT_TIME = Duration.ofSeconds(1);

    /** A follower regards its session as expired within this time after the timeout of a request. */
    private static final Duration EXPIRY_MARGIN = Duration.ofSeconds(2);

    /** Ratis lets a leader continue after the first of these pauses, and makes it step down after the second. */
    private static final List<Duration> PAUSES = List.of(Duration.ofSeconds(8), Duration.ofSeconds(15));

    private final Window window;
    private final SimulatedNode owner;
    private final SimulatedNode ownLeader;
    private final SimulatedNode follower;
    private final WindowClient client;
    private final String key;

    DirectRouteWindows(Window window) throws MissedException {
        this.window = window;
        owner = window.leader();
        ownLeader = window.otherLeader();
        follower = findFollowerWithDirectRoute(window, ownLeader);
        client = window.connect(follower, Transport.WEBSOCKET);
        key = window.key("direct");
        // These open both links.
        window.call(client, "SET " + key + " 0");
        window.call(client, appendThroughLeader(0));
    }

    /** The faults of an earlier window can keep a follower on the path through its leader. */
    private static SimulatedNode findFollowerWithDirectRoute(Window window, SimulatedNode leader)
            throws MissedException {
        for (SimulatedNode peer : window.peers(leader)) {
            DataNode node = window.probe(peer).data();
            if (new DirectRoute(node.groups(), requireNonNull(node.leaderTracker()), window.shard, /* isWrite= */ true)
                    .leadsToOwner()) {
                return peer;
            }
        }
        throw new MissedException("a follower with a direct route");
    }

    /** A direct write is late, and the next request of its pipeline goes through the follower's own leader. */
    void delayDirectWrite() throws Exception {
        checkOrder(owner, appendDirectly(1), appendThroughLeader(2));
        window.rules.count(SafetyRule.LEADER_PATH_AWAITS_DIRECT_REQUEST);
    }

    /** A write to the follower's own leader is late, and the next request of its pipeline has a direct route. */
    void delayWriteToLeader() throws Exception {
        checkOrder(ownLeader, appendThroughLeader(1), appendDirectly(2));
        window.rules.count(SafetyRule.DIRECT_REQUEST_FOLLOWS_LEADER_PATH);
    }

    private void checkOrder(SimulatedNode firstReceiver, String first, String second) throws Exception {
        Interception write = withhold(firstReceiver, Interception.containing(key));
        client.send(first);
        window.await("the first write", write::hasMatched);
        client.send(second);
        window.awaitEffects();
        write.close();
        window.require("a successful first write", client.receive().succeeded());
        window.require("a successful second write", client.receive().succeeded());
        window.expect("GET " + key, "0012", "a follower has reordered a pipeline");
    }

    /** An idempotent write is late, and the follower can neither revoke its ticket nor open another link to the owner. */
    void repeatWithoutDirectPath() throws Exception {
        String queue = "','payload':{'queue':'" + key + "-queue'}";
        window.call("'command':'queue.create" + queue);
        Interception pause = withhold(owner, Interception.containing("queue.pause"));
        CompletableFuture<Reply> reply = window.start(client, "'command':'queue.pause" + queue);
        window.await("the direct write", pause::hasMatched);
        Runnable repair = loseWithoutRevocation(pause, follower, owner);
        Thread.sleep(REPEAT_TIME);
        boolean hasWaited = !reply.isDone();
        if (hasWaited) {
            repair.run();
        }
        window.require("a successful repeat", reply.join().succeeded());
        window.call("'command':'queue.resume" + queue);
        pause.close();
        window.awaitEffects();
        if (!window.read("'command':'queue.stats" + queue).contains("\"paused\":false")) {
            throw new AssertionError("a write was executed after its repeat, which took another path");
        }
        window.call("'command':'queue.delete" + queue);
        window.rules.countIf(SafetyRule.REPEAT_KEEPS_ITS_PATH, hasWaited);
    }

    /** A direct write fails with an unknown outcome, and the next write to its key can only go through the own leader. */
    void loseDirectWrite() throws Exception {
        String second = "SET " + key + (window.random.chance(0.5) ? " 2" : " 2 KEEPTTL");
        boolean hasWaited = overwriteLostWrite(follower, owner, "SET " + key + " 1", second);
        window.rules.countIf(SafetyRule.LEADER_PATH_AWAITS_DIRECT_REVOCATION, hasWaited);
    }

    /** A write is lost before or behind the follower's own leader, and the next write to its key has a direct route. */
    void loseWriteOnLeaderPath() throws Exception {
        boolean isForwarded = window.random.chance(0.5);
        boolean hasWaited = overwriteLostWrite(
                isForwarded ? ownLeader : follower,
                isForwarded ? owner : ownLeader,
                "SET " + key + " 1 KEEPTTL",
                "SET " + key + " 2");
        window.rules.countIf(SafetyRule.WRITE_FOLLOWS_LOST_WRITE_TO_LEADER, hasWaited);
    }

    /** The owner is paused with a lost write in its socket, so its session outlasts the timeout on the follower's clock. */
    void pauseOwner() throws Exception {
        window.removePeers(owner);
        Interception write = withhold(owner, Interception.containing(key));
        CompletableFuture<Reply> lost = window.start(client, "SET " + key + " 1");
        window.await("the first write", write::hasMatched);
        Runnable repair = loseWithoutRevocation(write, follower, owner);
        window.require("a failed write", !lost.join().succeeded());
        window.pause(owner, window.random.oneOf(PAUSES));
        CompletableFuture<Reply> overwrite = window.start(client, "SET " + key + " 2 KEEPTTL");
        Thread.sleep(REPEAT_TIME);
        if (!overwrite.isDone()) {
            repair.run();
        }
        window.require("the second write", overwrite.join().succeeded());
        write.close();
        window.awaitEffects();
        window.expect("GET " + key, "2", "a paused owner has executed a lost write after a later one");
    }

    /** Returns whether the second write has waited for the revocation. */
    private boolean overwriteLostWrite(SimulatedNode sender, SimulatedNode receiver, String first, String second)
            throws Exception {
        String ownKey = keyOfOwnGroup();
        WindowClient writer = window.random.chance(0.5) ? client : window.connect(follower, Transport.HTTP);
        Interception write =
                window.inject(window.network.withhold(sender.host(), receiver.host(), Interception.containing(key)));
        CompletableFuture<Reply> lost = window.start(writer, first);
        window.await("the first write", write::hasMatched);
        Runnable repair = loseWithoutRevocation(write, sender, receiver);
        window.require("a failed write", !lost.join().succeeded());
        if (sender.equals(follower) && receiver.equals(owner)) {
            expectPromptly(
                    writer, "SET " + ownKey + " 1 KEEPTTL", "a lost direct write has delayed a write to another group");
        }
        CompletableFuture<Reply> overwrite = window.start(writer, second);
        Thread.sleep(REPEAT_TIME);
        boolean hasWaited = !overwrite.isDone();
        if (hasWaited) {
            repair.run();
        }
        window.require("the second write", overwrite.join().succeeded());
        write.close();
        window.awaitEffects();
        window.expect("GET " + key, "2", "a lost write was executed after a later one, which took another path");
        return hasWaited;
    }

    /** The direct path stays broken until two pipelined writes have timed out, and the follower's session has expired. */
    void outlastDirectSession() throws Exception {
        String queue = "','payload':{'queue':'" + key + "-queue'}";
        window.call("'command':'queue.create" + queue);
        Interception pause = withhold(owner, Interception.containing("queue.pause"));
        client.send("'command':'queue.pause" + queue);
        window.await("the direct write", pause::hasMatched);
        var _ = loseWithoutRevocation(pause, follower, owner);
        client.send("'command':'queue.pause" + queue);
        for (Reply reply : List.of(client.receive(), client.receive())) {
            if (!reply.succeeded()
                    && !reply.hasCode(code -> code == ErrorCode.NO_LEADER || code == ErrorCode.LEADER_LOST)) {
                throw new AssertionError("the timeout of a request for another group has ended with " + reply.text());
            }
        }
        Thread.sleep(EXPIRY_MARGIN);
        expectPromptly(client, "'command':'queue.resume" + queue, "a write still waits for an expired session");
        pause.close();
        window.awaitEffects();
        if (!window.read("'command':'queue.stats" + queue).contains("\"paused\":false")) {
            throw new AssertionError("a write of an expired session was executed");
        }
        window.call("'command':'queue.delete" + queue);
    }

    /** A pipelined transaction for the follower's own group waits for the fence of a lost direct write until it times out. */
    void timeOutTransaction() throws Exception {
        String ownKey = keyOfOwnGroup();
        window.call("SET " + ownKey + " 0");
        Interception write = withhold(owner, Interception.containing(key));
        CompletableFuture<Reply> lost = window.start(client, "SET " + key + " 1");
        window.await("the direct write", write::hasMatched);
        var _ = loseWithoutRevocation(write, follower, owner);
        window.require("a failed write", !lost.join().succeeded());
        String id = "','payload':{'client_id':'" + key + "'";
        client.send("'command':'transaction.multi" + id + "}");
        client.send("'command':'kv.set" + id + ",'key':'" + ownKey + "','value':'1'}");
        client.send("'command':'transaction.exec" + id + "}");
        window.require("a timeout of the transaction", !client.receive().succeeded());
        Thread.sleep(EXPIRY_MARGIN);
        window.expect("GET " + ownKey, "0", "a step of a transaction was executed without it");
    }

    /** A direct write is late, and its pipeline continues with requests for its shard and for the follower's own group. */
    void overtakeDirectWrite() throws Exception {
        String ownKey = keyOfOwnGroup();
        Interception write = withhold(owner, Interception.containing(key));
        List<String> pipeline = List.of(
                appendDirectly(1),
                "'command':'kv.mset','payload':{'pairs':{'" + key + "':'2'}}",
                "'command':'kv.mget','payload':{'keys':['" + ownKey + "']}",
                "'command':'topic.list','payload':{}",
                "SET " + ownKey + " 1");
        client.send(pipeline.getFirst());
        window.await("the direct write", write::hasMatched);
        pipeline.stream().skip(1).forEach(client::send);
        Thread.sleep(PROMPT_TIME);
        window.require("the same leader", ownLeader.isLeader());
        window.expect("GET " + ownKey, "1", "a late direct write has delayed a write to another group");
        write.close();
        for (String request : pipeline) {
            window.require("the success of " + request, client.receive().succeeded());
        }
        window.expect("GET " + key, "2", "a follower has reordered a pipeline");
    }

    /** The owner's HTTP port drops the follower's segments while a read is in flight. */
    void dropOwnersPort() throws Exception {
        Transport transport = window.random.oneOf(List.of(Transport.HTTP, Transport.WEBSOCKET));
        WindowClient reader = transport == Transport.WEBSOCKET ? client : window.connect(follower, transport);
        Interception read = withhold(owner, Interception.containing(key));
        CompletableFuture<Reply> reply = window.start(reader, "GET " + key);
        window.await("the direct read", read::hasMatched);
        window.onHeal(window.network.block(follower.host(), owner.host(), port -> port == Ports.HTTP));
        read.resetSender();
        if (!reply.join().succeeded()) {
            throw new AssertionError("a lost read was not repeated through the own leader: "
                    + reply.join().text());
        }
        // At the latest, this request finds the owner unreachable.
        window.call(window.connect(follower, transport), "GET " + key);
        for (String command : List.of("GET " + key, "SET " + key + " 1")) {
            expectPromptly(
                    window.connect(follower, transport),
                    command,
                    "a request has waited for an unreachable owner again");
        }
    }

    /** A group that has just been added has no shard, so it gets one. */
    private String keyOfOwnGroup() throws InterruptedException, MissedException {
        ShardGroupTopology topology = window.probe(ownLeader).data().groups();
        if (!topology.servesAny()) {
            int shard = (window.shard + 1) % HashSlots.SHARDS;
            var _ = window.deployment
                    .admin()
                    .post(owner, "move", "{'shard':" + shard + ",'group':" + ownLeader.group() + "}");
            window.await("a shard in the follower's group", topology::servesAny);
            window.awaitEffects();
        }
        return window.nameServedBy(ownLeader, "own");
    }

    private void expectPromptly(WindowClient sender, String command, String violation) {
        long start = window.now();
        Reply reply = sender.call(command);
        if (!reply.succeeded() || window.now() - start > PROMPT_TIME.toNanos()) {
            throw new AssertionError(violation + ": " + command + " returns " + reply.text());
        }
    }

    /** Breaks the connection of a withheld write. The sender can neither revoke its ticket nor connect, until the result is run. */
    private Runnable loseWithoutRevocation(Interception write, SimulatedNode sender, SimulatedNode receiver) {
        Interception revocation = window.inject(window.network.withhold(
                sender.host(), receiver.host(), Interception.containing(HeaderNames.MEMBER_HEARTBEAT.toString())));
        SimulatedNetwork.Handle refusal =
                window.inject(window.network.refuse(sender.host(), receiver.host(), port -> port == Ports.HTTP));
        write.resetSender();
        return () -> {
            refusal.close();
            revocation.close();
        };
    }

    private Interception withhold(SimulatedNode receiver, Predicate<Object> payloads) {
        return window.inject(window.network.withhold(follower.host(), receiver.host(), payloads));
    }

    private String appendDirectly(int digit) {
        return "'command':'kv.append','payload':{'key':'" + key + "','value':'" + digit + "'}";
    }

    /** A follower has no direct route for a {@code redis.call}. */
    private String appendThroughLeader(int digit) {
        return "APPEND " + key + " " + digit;
    }
}
