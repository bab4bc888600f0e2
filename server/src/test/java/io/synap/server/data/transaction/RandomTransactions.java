package io.synap.server.data.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.synap.server.data.transaction.TransactionClient.Reply;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Generates transactions over all families. Their steps succeed in any order, and each has a variant that fails while
 * it is executed. Confined to one thread.
 */
final class RandomTransactions {
    static final String CHANNEL = "news";

    private static final int DELIVERIES = 4;
    private static final String NEVER = "transaction.require {'key':'@text','absent':true}";

    /** A command, and a variant that fails. In both, @ stands for the hash tag. */
    record Step(String line, String failingLine) {}

    private final TransactionClient client;
    private final List<String> tags;
    private final Random random;
    private int round;

    /** @param tags the hash tags of the names, such as {a} */
    RandomTransactions(TransactionClient client, List<String> tags, Random random) {
        this.client = client;
        this.tags = tags;
        this.random = random;
        for (String tag : tags) {
            callAll(
                    tag,
                    "kv.set {'key':'@text','value':'x'}",
                    "set.add {'key':'@members','members':['x']}",
                    "queue.create {'queue':'@work','lease_ms':3600000}",
                    "queue.create {'queue':'@scratch'}",
                    "queue.create {'queue':'@full','max_depth':1}",
                    "queue.publish {'queue':'@full','payload':'x'}",
                    "stream.create {'room':'@room'}",
                    "stream.group_create {'room':'@room','group':'g','lease_ms':3600000}",
                    "topic.create {'topic':'@topic','num_partitions':3}",
                    "group.create {'group_id':'@readers','topic':'@topic'}");
        }
    }

    private void callAll(String tag, String... lines) {
        for (String line : lines) {
            var _ = client.call(line.replace("@", tag));
        }
    }

    /** Prepares the data of the next transaction, and returns its steps: each kind once, in a random order. */
    List<Step> next() {
        round++;
        List<Step> steps = new ArrayList<>();
        add(steps, randomTag(), keySteps());
        add(steps, randomTag(), collectionSteps());
        String tag = randomTag();
        add(steps, tag, queueSteps(tag));
        tag = randomTag();
        add(steps, tag, roomSteps(tag));
        tag = randomTag();
        add(steps, tag, topicSteps(tag));
        Collections.shuffle(steps, random);
        return steps;
    }

    private static void add(List<Step> steps, String tag, List<Step> added) {
        added.forEach(step -> steps.add(
                new Step(step.line().replace("@", tag), step.failingLine().replace("@", tag))));
    }

    /** Runs the transaction with a failure in one step, and checks that the reply names that step. */
    void failAt(List<Step> steps, int index) {
        List<String> lines = linesOf(steps);
        if (random.nextInt(4) == 0) {
            lines.add(index + 1, NEVER.replace("@", randomTag()));
            assertThat(client.run(lines).failedCondition()).contains("'step':" + (index + 1) + "}");
            return;
        }
        String line = steps.get(index).failingLine();
        lines.set(index, line);
        Reply reply = client.run(lines);
        assertThat(reply.error()).as(line).contains(" step " + index + " (" + line.split(" ", 2)[0] + ")");
    }

    void commit(List<Step> steps) {
        assertThat(client.run(linesOf(steps)).results()).hasSameSizeAs(steps);
    }

    private static List<String> linesOf(List<Step> steps) {
        return steps.stream().map(Step::line).collect(Collectors.toCollection(ArrayList::new));
    }

    private List<Step> keySteps() {
        String string = "'key':'@s" + random.nextInt(3) + "'";
        return List.of(
                new Step(
                        "kv.set {" + string + ",'value':" + value() + ",'ttl':3600}",
                        "kv.set {'key':'@members','value':1,'get':true}"),
                new Step(
                        "kv.append {" + string + ",'value':" + value() + "}", "kv.append {'key':'@members','value':1}"),
                new Step("kv.incr {'key':'@counter'}", "kv.incr {'key':'@text'}"),
                new Step("kv.del {'key':'@s" + random.nextInt(3) + "'}", "kv.getdel {'key':'@members'}"),
                new Step(
                        "kv.mset {'pairs':{'@m1':" + value() + ",'@m2':2}}",
                        "key.rename {'source':'@no','destination':'@m1'}"),
                new Step(
                        "redis.call {'args':['SETBIT','@bits'," + random.nextInt(200_000) + ",1]}",
                        "redis.call {'args':['SETBIT','@members',1,1]}"),
                new Step(
                        "script.eval {'script':'return redis.call([[INCR]],KEYS[1])','keys':['@calls']}",
                        "script.eval {'script':'redis.call([[INCR]],KEYS[1]) error([[no]])','keys':['@calls']}"));
    }

    private List<Step> collectionSteps() {
        return List.of(
                new Step(
                        "hash.set {'key':'@hash','field':'f" + random.nextInt(5) + "','value':" + value() + "}",
                        "hash.set {'key':'@text','field':'f','value':1}"),
                new Step(
                        "hash.del {'key':'@hash','field':'f" + random.nextInt(5) + "'}",
                        "hash.del {'key':'@text','field':'f'}"),
                new Step(
                        "list.rpush {'key':'@list','values':" + members() + "}",
                        "list.rpush {'key':'@text','values':[1]}"),
                new Step("list.lpop {'key':'@list','count':50}", "list.lpop {'key':'@text'}"),
                new Step("set.add {'key':'@set','members':" + members() + "}", "set.add {'key':'@text','members':[1]}"),
                new Step(
                        "sortedset.zadd {'key':'@ranks','member':'m" + random.nextInt(5) + "','score':" + round + "}",
                        "sortedset.zadd {'key':'@text','member':'m','score':1}"));
    }

    private List<Step> queueSteps(String tag) {
        for (int i = 0; i < DELIVERIES; i++) {
            callAll(tag, "queue.publish {'queue':'@work','payload':" + value() + "}");
        }
        callAll(tag, "queue.publish {'queue':'@scratch','payload':1}", "queue.create {'queue':'@old" + round + "'}");
        List<String> receipts =
                receiptsOf(client.call("queue.receive {'queue':'" + tag + "work','max':" + DELIVERIES + "}")
                        .path("messages"));
        return List.of(
                new Step(
                        "queue.publish {'queue':'@work','payload':" + value() + ",'dedup_id':'d" + round / 2 + "'}",
                        "queue.publish {'queue':'@full','payload':1}"),
                new Step(
                        "queue.mpublish {'queue':'@work','messages':[{'payload':1,'priority':5},"
                                + "{'payload':2,'delay_ms':3600000}]}",
                        "queue.mpublish {'queue':'@full','messages':[{'payload':1}]}"),
                settle("queue.ack {'queue':'@work'", receipts.get(0)),
                settle("queue.nack {'queue':'@work'", receipts.get(1)),
                settle("queue.reject {'queue':'@work'", receipts.get(2)),
                new Step(
                        "redis.call {'args':['QACK','@work','" + receipts.get(3) + "']}",
                        "redis.call {'args':['QACK','@work','" + receipts.get(3) + "','999999-1']}"),
                new Step("queue.create {'queue':'@new" + round + "'}", "queue.create {'queue':'@work','nx':true}"),
                new Step("queue.purge {'queue':'@scratch'}", "queue.purge {'queue':'@no'}"),
                new Step("queue.delete {'queue':'@old" + round + "'}", "queue.pause {'queue':'@no'}"));
    }

    private List<Step> roomSteps(String tag) {
        for (int i = 0; i < DELIVERIES; i++) {
            callAll(tag, "stream.publish {'room':'@room','event':'e','data':" + value() + "}");
        }
        callAll(
                tag,
                "stream.get_or_create {'room':'@short'}",
                "stream.mpublish {'room':'@short','events':[{'event':'e','data':1},{'event':'e','data':2}]}",
                "stream.create {'room':'@gone" + round + "'}");
        List<String> receipts = receiptsOf(client.call("stream.receive {'room':'" + tag
                        + "room','group':'g','consumer':'c','limit':" + DELIVERIES + "}")
                .path("data"));
        String group = " {'room':'@room','group':'g'";
        return List.of(
                new Step(
                        "stream.publish {'room':'@room','event':'e','data':" + value() + "}",
                        "stream.publish {'room':'@room','event':'e','data':1,'stream_id':'0-1'}"),
                settle("stream.ack" + group, receipts.get(0)),
                settle("stream.nack" + group, receipts.get(1)),
                settle("stream.reject" + group, receipts.get(2)),
                settle("stream.extend" + group + ",'lease_ms':7200000", receipts.get(3)),
                new Step("stream.xtrim {'room':'@short','count':1}", "stream.xdel {'room':'@short','offset':999999}"),
                new Step("stream.create {'room':'@made" + round + "'}", "stream.create {'room':'@room'}"),
                new Step("stream.delete {'room':'@gone" + round + "'}", "stream.delete {'room':'@no'}"),
                new Step(
                        "stream.group_create {'room':'@short','group':'g" + round + "'}",
                        "stream.group_delete {'room':'@short','group':'no'}"));
    }

    private List<Step> topicSteps(String tag) {
        long offset = client.call("topic.publish {'topic':'" + tag + "topic','partition_id':0,'data':1}")
                .path("offset")
                .asLong();
        return List.of(
                new Step(
                        "topic.publish {'topic':'@topic','data':" + value() + "}",
                        "topic.publish {'topic':'@topic','data':1,'partition_id':3}"),
                new Step(
                        "topic.publish {'topic':'@topic','events':[{'key':'k" + round
                                + "','data':1},{'key':'k','data':2}]}",
                        "topic.publish {'topic':'@no','key':'k','data':1}"),
                new Step(
                        "group.commit {'group_id':'@readers','partition_id':0,'offset':" + offset + "}",
                        "group.commit {'group_id':'@readers','partition_id':0,'offset':-1}"),
                new Step(
                        "pubsub.publish {'topic':'" + CHANNEL + "','payload':" + round + "}",
                        "pubsub.publish {'topic':'','payload':1}"));
    }

    /** The failing variant settles the receipt too, and only its second item is refused. */
    private static Step settle(String start, String receipt) {
        return new Step(
                start + ",'receipts':['" + receipt + "']}", start + ",'receipts':['" + receipt + "','999999-1']}");
    }

    private static List<String> receiptsOf(JsonNode deliveries) {
        assertThat(deliveries).hasSize(DELIVERIES);
        return deliveries
                .valueStream()
                .map(each -> each.path("receipt").asText())
                .toList();
    }

    private String randomTag() {
        return tags.get(random.nextInt(tags.size()));
    }

    /** Some values are stored in pieces. */
    private String value() {
        return "'" + "v".repeat(random.nextInt(8) == 0 ? 17_000 : 1 + random.nextInt(40)) + "'";
    }

    /** Enough to turn a packed collection into a tree within a few rounds. */
    private String members() {
        return IntStream.range(0, 1 + random.nextInt(400))
                .mapToObj(_ -> "'m" + random.nextInt(5000) + "'")
                .collect(Collectors.joining(",", "[", "]"));
    }
}
