package io.synap.server.transport.http;

import static org.assertj.core.api.Assertions.assertThat;

import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.command.RetrySafety;
import io.synap.protocol.oplog.IdempotencyLimits;
import io.synap.protocol.oplog.IdempotencySessionId;
import io.synap.server.core.command.CommandCatalogue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** A request that is retried with the same sequence number is executed once and gets the original reply. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class SessionDeduplicationTest {
    /**
     * One line per command: setup | the command, which is sent twice | other writes in between | a query -> a part of
     * its expected result. Each % is a unique name.
     */
    private static final String CASES = """
        kv.set {'key':'%','value':'old'} | kv.set {'key':'%','value':'v','get':true} | kv.set {'key':'%','value':'other'} | kv.get {'key':'%'} -> 'other'
        - | kv.set {'key':'%','value':'v'} | kv.del {'key':'%'} | kv.exists {'key':'%'} -> 'exists':false
        - | kv.setnx {'key':'%','value':'v'} | kv.del {'key':'%'} | kv.exists {'key':'%'} -> 'exists':false
        - | kv.setex {'key':'%','value':'v','ttl':100} | kv.set {'key':'%','value':'other'} | kv.get {'key':'%'} -> 'other'
        - | kv.psetex {'key':'%','value':'v','ttl_ms':100000} | kv.set {'key':'%','value':'other'} | kv.get {'key':'%'} -> 'other'
        kv.set {'key':'%','value':'old'} | kv.getset {'key':'%','value':'new'} | kv.set {'key':'%','value':'other'} | kv.get {'key':'%'} -> 'other'
        - | kv.getset {'key':'%','value':'new'} | - | kv.get {'key':'%'} -> 'new'
        kv.set {'key':'%','value':'old'} | kv.getdel {'key':'%'} | kv.set {'key':'%','value':'other'} | kv.get {'key':'%'} -> 'other'
        - | kv.mset {'pairs':{'%a':'1','%b':'2','%c':'3'}} | kv.set {'key':'%a','value':'other'} | kv.mget {'keys':['%a','%b']} -> ['other',2]
        - | kv.msetnx {'pairs':{'%a':'1','%b':'2','%c':'3'}} | kv.mdel {'keys':['%a','%b','%c']} | kv.exists {'key':'%a'} -> 'exists':false
        - | kv.append {'key':'%','value':'ab'} | - | kv.get {'key':'%'} -> 'ab'
        - | kv.setrange {'key':'%','offset':0,'value':'ab'} | kv.set {'key':'%','value':'other'} | kv.get {'key':'%'} -> 'other'
        - | kv.incr {'key':'%'} | - | kv.get {'key':'%'} -> '1'
        - | kv.incrby {'key':'%','amount':5} | - | kv.get {'key':'%'} -> '5'
        - | kv.decr {'key':'%'} | - | kv.get {'key':'%'} -> '-1'
        - | kv.decrby {'key':'%','amount':5} | - | kv.get {'key':'%'} -> '-5'
        - | kv.incrbyfloat {'key':'%','amount':1.5} | - | kv.get {'key':'%'} -> '1.5'
        - | limit.take {'key':'%','rate':3,'period_ms':9000000} | - | limit.take {'key':'%','rate':3,'period_ms':9000000,'quantity':0} -> 'remaining':2
        kv.set {'key':'%','value':'old'} | kv.del {'key':'%'} | kv.set {'key':'%','value':'other'} | kv.get {'key':'%'} -> 'other'
        kv.set {'key':'%','value':'old'} | kv.unlink {'key':'%'} | kv.set {'key':'%','value':'other'} | kv.get {'key':'%'} -> 'other'
        kv.mset {'pairs':{'%a':'1','%b':'2'}} | kv.mdel {'keys':['%a','no','%b']} | kv.set {'key':'%b','value':'other'} | kv.get {'key':'%b'} -> 'other'
        kv.set {'key':'%','value':'v'} | kv.expire {'key':'%','ttl':100} | kv.persist {'key':'%'} | kv.ttl {'key':'%'} -> 'ttl':null
        kv.set {'key':'%','value':'v'} | kv.expireat {'key':'%','expire_at':4102444800} | kv.persist {'key':'%'} | kv.ttl {'key':'%'} -> 'ttl':null
        kv.set {'key':'%','value':'v'} | kv.pexpire {'key':'%','ttl_ms':100000} | kv.persist {'key':'%'} | kv.ttl {'key':'%'} -> 'ttl':null
        kv.set {'key':'%','value':'v'} | kv.pexpireat {'key':'%','expire_at_ms':4102444800000} | kv.persist {'key':'%'} | kv.ttl {'key':'%'} -> 'ttl':null
        kv.setex {'key':'%','value':'v','ttl':100} | kv.persist {'key':'%'} | kv.expireat {'key':'%','expire_at':4102444800} | kv.ttl {'key':'%'} -> 'expire_at':4102444800
        queue.create {'queue':'%'} | queue.publish {'queue':'%','payload':'x'} | - | queue.len {'queue':'%'} -> 'depth':1
        queue.create {'queue':'%'} | queue.publish {'queue':'%','payload':'x','dedup_id':'d'} | - | queue.len {'queue':'%'} -> 'depth':1
        queue.create {'queue':'%'}; queue.publish {'queue':'%','payload':'x','dedup_id':'d'} | queue.mpublish {'queue':'%','messages':[{'payload':'x','dedup_id':'d'},{'payload':'y'},{'payload':'z'}]} | - | queue.len {'queue':'%'} -> 'depth':3
        queue.create {'queue':'%'}; queue.publish {'queue':'%','payload':'x'}; queue.receive {'queue':'%','consumer':'c'} | queue.ack {'queue':'%','receipt':'1-1'} | - | queue.stats {'queue':'%'} -> 'acked':1
        queue.create {'queue':'%'}; queue.mpublish {'queue':'%','messages':[{'payload':'x'},{'payload':'y'},{'payload':'z'}]}; queue.receive {'queue':'%','consumer':'c','max':3} | queue.ack {'queue':'%','receipts':['3-1','1-1','9-1','2-7']} | - | queue.stats {'queue':'%'} -> 'acked':2
        queue.create {'queue':'%'}; queue.publish {'queue':'%','payload':'x'}; queue.receive {'queue':'%','consumer':'c'} | queue.nack {'queue':'%','receipt':'1-1'} | queue.receive {'queue':'%','consumer':'c'} | queue.extend {'queue':'%','receipt':'1-2','lease_ms':90000} -> 'success':true
        queue.create {'queue':'%'}; queue.publish {'queue':'%','payload':'x'}; queue.receive {'queue':'%','consumer':'c'} | queue.reject {'queue':'%','receipt':'1-1','error':'why'} | queue.redrive {'queue':'%','ids':['1']} | queue.len {'queue':'%'} -> 'depth':1
        queue.create {'queue':'%'}; queue.publish {'queue':'%','payload':'x'}; queue.receive {'queue':'%','consumer':'c'} | queue.extend {'queue':'%','receipt':'1-1','lease_ms':90000} | queue.ack {'queue':'%','receipt':'1-1'} | queue.len {'queue':'%'} -> 'depth':0
        queue.create {'queue':'%'}; queue.publish {'queue':'%','payload':'x'}; queue.receive {'queue':'%','consumer':'c'} | queue.extend {'queue':'%','receipt':'1-1','lease_ms':90000,'keep_longer':true} | queue.ack {'queue':'%','receipt':'1-1'} | queue.len {'queue':'%'} -> 'depth':0
        jobs.create_type {'type':'%','handler':'worker'} | jobs.run {'type':'%'} | - | jobs.get_type {'type':'%'} -> 'waiting':1
        jobs.create_type {'type':'%','handler':'worker'}; jobs.run {'type':'%','key':'k'} | jobs.run {'type':'%','key':'k','replace':true} | - | queue.stats {'queue':'{logs}:jobs:%'} -> 'published':2
        jobs.create_type {'type':'%','handler':'worker'}; queue.publish {'queue':'{logs}:jobs:%','payload':'x'}; queue.receive {'queue':'{logs}:jobs:%'} | jobs.report {'type':'%','receipt':'1-1','progress':10} | jobs.report {'type':'%','receipt':'1-1','progress':20} | jobs.get_run {'id':'%:message:1'} -> 'progress':20
        jobs.create_type {'type':'%','handler':'worker'}; jobs.run {'type':'%'}; queue.receive {'queue':'{logs}:jobs:%'} | jobs.report {'type':'%','receipt':'1-1','complete':true} | - | jobs.get_type {'type':'%'} -> 'completed':1
        jobs.create_type {'type':'%','handler':'worker'}; jobs.run {'type':'%','key':'k'} | jobs.cancel {'id':'%:k'} | jobs.run {'type':'%','key':'k'} | jobs.get_run {'id':'%:k'} -> 'status':'waiting'
        jobs.create_type {'type':'%','handler':'worker'}; jobs.run {'type':'%','key':'k'}; jobs.cancel {'id':'%:k'} | jobs.cancel {'id':'%:k'} | jobs.run {'type':'%','key':'k'} | jobs.get_run {'id':'%:k'} -> 'status':'waiting'
        stream.create {'room':'%'} | stream.publish {'room':'%','event':'e','data':'d'} | stream.publish {'room':'%','event':'other'} | stream.consume {'room':'%'} -> 'next_offset':2
        stream.create {'room':'%'} | stream.mpublish {'room':'%','events':[{'event':'a'},{'event':'b','stream_id':'9999999999999-7'},{'event':'c'}]} | - | stream.consume {'room':'%'} -> 'next_offset':3
        stream.create {'room':'%'}; stream.publish {'room':'%','event':'e'}; stream.group_create {'room':'%','group':'g','from':'first'}; stream.receive {'room':'%','group':'g','consumer':'c'} | stream.ack {'room':'%','group':'g','receipts':['0','5']} | - | stream.receive {'room':'%','group':'g','consumer':'c'} -> 'data':[]
        stream.create {'room':'%'}; stream.publish {'room':'%','event':'e'}; stream.group_create {'room':'%','group':'g','from':'first'}; stream.receive {'room':'%','group':'g','consumer':'c'} | stream.nack {'room':'%','group':'g','receipts':['0']} | stream.receive {'room':'%','group':'g','consumer':'c'} | stream.ack {'room':'%','group':'g','receipts':['0']} -> 'done':1
        stream.create {'room':'%'}; stream.publish {'room':'%','event':'e'}; stream.group_create {'room':'%','group':'g','from':'first'}; stream.receive {'room':'%','group':'g','consumer':'c'} | stream.reject {'room':'%','group':'g','receipts':['0'],'error':'why'} | - | stream.receive {'room':'%','group':'g','consumer':'c'} -> 'data':[]
        stream.create {'room':'%'}; stream.publish {'room':'%','event':'e'}; stream.group_create {'room':'%','group':'g','from':'first'}; stream.receive {'room':'%','group':'g','consumer':'c'} | stream.extend {'room':'%','group':'g','receipts':['0'],'lease_ms':90000} | stream.ack {'room':'%','group':'g','receipts':['0']} | stream.receive {'room':'%','group':'g','consumer':'c'} -> 'data':[]
        topic.create {'topic':'%'}; group.create {'group_id':'%g','topic':'%'} | topic.publish {'topic':'%','event':'e'} | - | group.stats {'group_id':'%g'} -> 'lag':1
        topic.create {'topic':'%','num_partitions':2} | topic.publish {'topic':'%','events':[{'event':'e','key':'account-7'},{'event':'f'},{'event':'g','partition_id':0}]} | topic.alter {'topic':'%','num_partitions':4} | topic.consume {'topic':'%','partition_id':3} -> 'count':0
        topic.create {'topic':'%','num_partitions':1} | topic.publish {'topic':'%','event':'e','key':'account-7'} | topic.alter {'topic':'%','num_partitions':2}; topic.alter {'topic':'%','num_partitions':4} | topic.consume {'topic':'%','partition_id':3} -> 'count':0
        topic.create {'topic':'%','num_partitions':1}; topic.publish {'topic':'%','event':'e','partition_id':0}; group.create {'group_id':'%g','topic':'%'} | group.commit {'group_id':'%g','partition_id':0,'offset':1} | group.reset {'group_id':'%g','to':'earliest'} | group.offset {'group_id':'%g','partition_id':0} -> 'offset':0
        """;

    private HttpServerFixture server;

    @BeforeAll
    void start() {
        server = new HttpServerFixture();
    }

    @AfterAll
    void stop() {
        server.close();
    }

    @Test
    void retriedCommandOverHttpPostIsExecutedOnce() throws IOException {
        try (SessionTestClient speaker = SessionTestClient.byPost(server, new IdempotencySessionId(1, 1))) {
            everyCommandIsExecutedOnce("post", speaker);
        }
    }

    @Test
    void retriedCommandOverJsonWebSocketIsExecutedOnce() throws IOException {
        try (SessionTestClient speaker = SessionTestClient.byText(server.port(), new IdempotencySessionId(2, 2))) {
            everyCommandIsExecutedOnce("text", speaker);
        }
    }

    @Test
    void retriedCommandOverProtobufIsExecutedOnce() throws IOException {
        try (SessionTestClient speaker = SessionTestClient.byProtobuf(server.port(), new IdempotencySessionId(3, 3))) {
            everyCommandIsExecutedOnce("proto", speaker);
        }
    }

    private static void everyCommandIsExecutedOnce(String way, SessionTestClient speaker) throws IOException {
        List<String> wrong = new ArrayList<>();
        Set<String> asked = new TreeSet<>();
        long number = 0;
        for (String line : CASES.strip().split("\n", -1)) {
            String[] parts = line.strip().replace("%", way + number).split(" \\| ", -1);
            String[] question = parts[3].split(" -> ", -1);
            all(speaker, parts[0]);
            String first = speaker.ask(++number, number, parts[1]);
            all(speaker, parts[2]);
            String second = speaker.ask(number, number, parts[1]);
            String state = speaker.ask(0, 0, question[0]);
            if (first.matches("[A-Z_]+") || !second.equals(first) || !state.contains(question[1])) {
                wrong.add(line.strip() + "\n   first  " + first + "\n   second " + second + "\n   state  " + state);
            }
            asked.add(parts[1].substring(0, parts[1].indexOf(' ')));
        }
        assertThat(wrong).isEmpty();
        // CollectionCallsTest repeats these.
        CollectionCommandSamples.lines().stream()
                .map(CollectionCommandSamples.Line::command)
                .filter(inSessions()::contains)
                .forEach(asked::add);
        assertThat(asked).isEqualTo(inSessions());
    }

    private static Set<String> inSessions() {
        return CommandCatalogue.ALL.stream()
                .filter(spec -> spec.retrySafety() == RetrySafety.IN_SESSION)
                .map(CommandSpec::name)
                .collect(Collectors.toCollection(TreeSet::new));
    }

    private static void all(SessionTestClient speaker, String lines) throws IOException {
        if (!lines.equals("-")) {
            for (String line : lines.split("; ", -1)) {
                assertThat(speaker.ask(0, 0, line)).as(line).doesNotMatch("[A-Z_]+");
            }
        }
    }

    @Test
    void commandThatCannotBeDeduplicatedIsRejectedIfSentWithASequenceNumber() throws IOException {
        Set<String> inSessions = inSessions();
        try (SessionTestClient text = SessionTestClient.byText(server.port(), new IdempotencySessionId(4, 4));
                SessionTestClient proto = SessionTestClient.byProtobuf(server.port(), new IdempotencySessionId(5, 5))) {
            for (String name : TestRoutes.commands().names()) {
                if (!inSessions.contains(name)) {
                    assertThat(text.ask(1, 1, name + " {}")).as(name).isEqualTo("NOT_SUPPORTED");
                    assertThat(proto.ask(1, 1, name + " {}")).as(name).isEqualTo("NOT_SUPPORTED");
                }
            }
        }
        assertThat(server.ask(
                        "POST /api/v1/command",
                        "{'command':'key.rename','session':'" + new IdempotencySessionId(4, 4) + "','number':1}"))
                .contains("'key.rename' cannot be part of a session; send it without a number");
    }

    @Test
    void invalidSessionIdOrSequenceNumberIsRejected() throws IOException {
        String set = "'command':'kv.set','payload':{'key':'k','value':'v'}";
        for (String stamp : List.of(
                "'number':1",
                "'number':1,'session':'12'",
                "'number':1,'session':'" + "x".repeat(32) + "'",
                "'number':1,'session':'" + "0".repeat(32) + "'",
                "'number':0,'session':'" + "1".repeat(32) + "'",
                "'number':-1,'session':'" + "1".repeat(32) + "'",
                "'number':1.5,'session':'" + "1".repeat(32) + "'",
                "'number':5,'answered_below':6,'session':'" + "1".repeat(32) + "'")) {
            assertThat(server.ask("POST /api/v1/command", "{" + set + "," + stamp + "}"))
                    .as(stamp)
                    .contains("'code':'INVALID_ARGUMENT'");
        }
        try (SessionTestClient proto = SessionTestClient.byProtobuf(server.port(), new IdempotencySessionId(6, 6))) {
            assertThat(proto.ask(5, 6, "kv.set {'key':'k','value':'v'}")).isEqualTo("INVALID_ARGUMENT");
            assertThat(proto.ask(-5, 0, "kv.set {'key':'k','value':'v'}")).isEqualTo("INVALID_ARGUMENT");
            assertThat(proto.ask(5, 0, "kv.set {'key':'k','value':'v'}")).contains("'written':true");
        }
    }

    @Test
    void retryWhoseReplyIsNotInTheReplyCacheFailsInsteadOfExecutingAgain() throws IOException {
        try (SessionTestClient proto = SessionTestClient.byProtobuf(server.port(), new IdempotencySessionId(7, 7))) {
            String increment = "kv.incr {'key':'passed'}";
            assertThat(proto.ask(1, 1, increment)).contains("'value':1");
            assertThat(proto.ask(2, 1, increment)).contains("'value':2");
            assertThat(proto.ask(1, 1, increment)).contains("'value':1");
            assertThat(proto.ask(3, 2, increment)).contains("'value':3");
            assertThat(proto.ask(1, 1, increment)).isEqualTo("SESSION_NUMBER_PASSED");
            assertThat(proto.ask(2, 2, increment)).contains("'value':2");
            assertThat(proto.ask(3L + IdempotencyLimits.WINDOW, 2, increment)).contains("'value':4");
            assertThat(proto.ask(3, 2, increment)).isEqualTo("SESSION_NUMBER_PASSED");
            assertThat(proto.ask(4, 2, increment)).contains("'value':5");
            String large = "'" + "x".repeat(IdempotencyLimits.VALUE_BYTES_MAX + 1) + "'";
            assertThat(proto.ask(0, 0, "kv.set {'key':'passed','value':" + large + "}"))
                    .contains("'written':true");
            assertThat(proto.ask(5, 2, "kv.getset {'key':'passed','value':'v'}"))
                    .isEqualTo(large);
            assertThat(proto.ask(5, 2, "kv.getset {'key':'passed','value':'v'}"))
                    .isEqualTo("RESULT_FORGOTTEN");
        }
    }

    @Test
    void largeMsetAndMdelAreDeduplicatedOnRetry() throws IOException {
        StringBuilder keys = new StringBuilder();
        StringBuilder pairs = new StringBuilder();
        for (int i = 0; i < 600; i++) {
            keys.append(i == 0 ? "'" : ",'").append("many").append(i).append('\'');
            pairs.append(i == 0 ? "'" : ",'").append("many").append(i).append("':'v'");
        }
        try (SessionTestClient proto = SessionTestClient.byProtobuf(server.port(), new IdempotencySessionId(8, 8))) {
            String set = "kv.mset {'pairs':{" + pairs + "}}";
            String delete = "kv.mdel {'keys':[" + keys + "]}";
            assertThat(proto.ask(1, 1, set)).isEqualTo("{'success':true}");
            assertThat(proto.ask(2, 1, delete)).isEqualTo("{'deleted':600}");
            assertThat(proto.ask(1, 1, set)).isEqualTo("{'success':true}");
            assertThat(proto.ask(2, 1, delete)).isEqualTo("{'deleted':600}");
            assertThat(proto.ask(0, 0, "kv.keys {'pattern':'many*'}")).contains("'count':0");
        }
    }
}
