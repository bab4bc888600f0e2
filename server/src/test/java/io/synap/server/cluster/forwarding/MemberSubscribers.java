package io.synap.server.cluster.forwarding;

import static io.synap.server.testkit.ThreeVoterCluster.KEY;
import static io.synap.server.testkit.ThreeVoterCluster.assertNext;
import static io.synap.server.testkit.ThreeVoterCluster.succeeded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.testkit.JsonWebSocketClient;
import io.synap.server.testkit.ThreeVoterCluster;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/** One subscription of each kind on a member. Confined to the test's thread. */
final class MemberSubscribers {
    private final ThreeVoterCluster cluster;
    private final String member;
    private final String name;
    private final List<JsonWebSocketClient> sockets = new ArrayList<>();
    private final JsonWebSocketClient credited;
    private final JsonWebSocketClient path;
    private final JsonWebSocketClient polling;
    private final Iterator<String> events;

    MemberSubscribers(ThreeVoterCluster cluster, String member, String prefix) throws InterruptedException {
        this.cluster = cluster;
        this.member = member;
        name = prefix + member;
        List.of("a", "b", "c").forEach(queue -> call("queue.create", "{'queue':'" + name + queue + "'}"));
        sockets.add(cluster.socketAfter(member, "/ws", "stream.subscribe", "{'room':'" + name + "','create':true}"));
        sockets.add(cluster.socketAfter(member, "/ws", "kv.watch", "{'keys':['" + name + "k']}"));
        events = cluster.events(member, "/streams/" + name + "/events", KEY);
        credited = cluster.socketAfter(
                member, "/ws", "queue.subscribe", "{'queue':'" + name + "a','consumer':'me','credit':0,'no_ack':true}");
        path = cluster.byPath(member, "/ws/queues/" + name + "b?consumer=me");
        polling = cluster.socket(member, "/ws");
        sockets.addAll(List.of(credited, polling));
        askForNext();
    }

    private void askForNext() throws InterruptedException {
        assertThat(succeeded(credited.ask("subscription.credit", "{'subscription':'s1','credit':1}"))
                        .path("credit")
                        .asInt())
                .isOne();
        polling.send("queue.receive", "{'queue':'" + name + "c','consumer':'me','wait_ms':60000,'lease_ms':600000}");
        succeeded(polling.ask("kv.del", "{'key':'none'}"));
    }

    void receive(String text) throws InterruptedException {
        call("stream.publish", "{'room':'" + name + "','event':'e','data':'" + text + "'}");
        call("kv.set", "{'key':'" + name + "k','value':'" + text + "'}");
        List.of("a", "b", "c")
                .forEach(queue -> call("queue.publish", "{'queue':'" + name + queue + "','payload':'" + text + "'}"));
        for (JsonWebSocketClient each : sockets) {
            assertNext(each, text);
        }
        assertThat(events.next()).contains(text);
        JsonNode delivery = path.next();
        assertThat(delivery.toString()).contains(text);
        path.sendMessage(
                "{'command':'ack','receipt':'" + delivery.findValue("receipt").asText() + "'}");
        succeeded(path.next());
        askForNext();
    }

    private void call(String command, String payload) {
        cluster.call(member, command, payload);
    }
}
