package io.synap.server.core.dispatch;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.synap.engine.EngineOptions;
import io.synap.engine.StorageEngine;
import io.synap.engine.kv.LruLfuMode;
import io.synap.protocol.HashSlots;
import io.synap.server.core.command.CommandCatalogue;
import io.synap.server.core.topology.ShardGroupTopology;
import io.synap.server.core.value.JsonObjectReader;
import java.io.IOException;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RequestShardsTest {
    private final StorageEngine engine = new StorageEngine(new EngineOptions(1, LruLfuMode.NONE, 1024));
    private final ShardGroupTopology topology = new ShardGroupTopology(engine, () -> 9, () -> 0);

    @AfterEach
    void closeEngine() {
        engine.close();
    }

    private RequestShards shardsOf(String command, String payload) throws IOException {
        return RequestShards.of(
                CommandCatalogue.get(command),
                JsonObjectReader.of(new ObjectMapper().readTree(payload.replace('\'', '"'))),
                topology);
    }

    private static long mask(String... names) {
        return Stream.of(names)
                .mapToLong(name -> 1L << HashSlots.shardOf(name.getBytes(UTF_8)))
                .reduce(0, (a, b) -> a | b);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        kv.mget         | {'keys':['a','b']}
        kv.mset         | {'pairs':{'a':'x','b':'y'}}
        kv.mset         | {'pairs':[{'key':'a','value':'x'},['b','y']]}
        key.rename      | {'source':'a','destination':'b'}
        redis.call      | {'args':['mset','a','x','b','y']}
        transaction.run | {'commands':[{'command':'kv.incr','payload':{'key':'a'}}],'watch':{'b':1}}
            transaction.run | {'commands':[{'command':'kv.incr','payload':{'key':'a'}},{'command':'transaction.require','payload':{}},\
            {'command':'transaction.require','payload':{'key':'b','absent':true}}]}
        """)
    void requestUsesTheShardsOfItsNames(String command, String payload) throws IOException {
        assertThat(shardsOf(command, payload)).isEqualTo(new RequestShards(mask("a", "b"), false));
    }

    @ParameterizedTest
    @CsvSource({"topic.publish", "group.commit", "pubsub.publish", "info"})
    void commandWithoutKeysQueuesAndRoomsConflictsWithNoDirectRequest(String command) throws IOException {
        assertThat(shardsOf(command, "{'topic':'a'}").mask()).isZero();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        kv.flushall       | {}
        queue.list        | {}
        script.flush      | {}
        server.mcp        | {}
        kv.mget           | {'keys':['a',1]}
        key.rename        | {'source':'a'}
        redis.call        | {'args':['EVAL','return 1','1','a']}
        redis.call        | {'args':[]}
        transaction.watch | {'keys':['a']}
        transaction.run   | {'commands':[{'command':'topic.publish','payload':{'topic':'a'}}]}
            transaction.run | {'commands':[{'command':'transaction.require','payload':{'group_id':'a'}}]}
        """)
    void requestWithUnreadableNamesMayUseEveryShard(String command, String payload) throws IOException {
        assertThat(shardsOf(command, payload)).isEqualTo(RequestShards.UNKNOWN);
    }

    @Test
    void requestForAPartitionMustNotBeOvertakenByThoseForItsTopic() throws IOException {
        assertThat(shardsOf("stream.publish", "{'room':'trades/3'}"))
                .isEqualTo(new RequestShards(mask("trades/3"), true));
    }
}
