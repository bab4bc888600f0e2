package io.synap.server.core.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.synap.protocol.HashSlots;
import io.synap.protocol.command.CommandSpec;
import io.synap.protocol.table.RespArgumentType;
import io.synap.protocol.table.RespCommandMapping;
import io.synap.protocol.table.RespCommandMappings;
import io.synap.server.core.value.BoundedJsonParser;
import io.synap.server.core.value.JsonObjectReader;
import io.synap.server.transport.resp.TestRespArguments;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class CommandShardsTest {
    private static CommandShards shardsOf(String command, String payload) {
        return CommandShards.of(
                CommandCatalogue.get(command),
                JsonObjectReader.of(
                        BoundedJsonParser.read(payload.replace('\'', '"').getBytes(UTF_8))));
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
        kv.touch        | {'keys':['a','b']}
        kv.touch        | {'key':'a','keys':['b']}
        transaction.run | {'commands':[{'command':'kv.touch','payload':{'key':'a'}}],'watch':{'b':1}}
        key.rename      | {'source':'a','destination':'b'}
        set.interstore  | {'destination':'a','keys':['b']}
        transaction.run | {'commands':[{'command':'kv.incr','payload':{'key':'a'}}],'watch':{'b':1}}
        transaction.run | {'commands':[],'watch_rooms':{'a':0},'watch_receipts':{'b':['1-1']}}
        transaction.run | {'commands':[{'command':'jobs.run','payload':{'type':'{a}mail'}},\
        {'command':'transaction.require','payload':{}},\
        {'command':'transaction.require','payload':{'key':'b','absent':true}}]}
        """)
    void requestUsesTheShardsOfItsNames(String command, String payload) {
        CommandShards shards = shardsOf(command, payload);

        assertThat(shards).isEqualTo(new CommandShards(mask("a", "b"), /* isExact= */ true));
        assertThat(shards.possibleShards()).isEqualTo(mask("a", "b"));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "MSET a c b c",
                "BLPOP a b 0",
                "ZUNIONSTORE a 1 b WEIGHTS 2",
                "XREADGROUP GROUP streams c streams a b 0 0",
                "GEORADIUS a 0 0 1 km STORE b"
            })
    void redisCommandHasTheSameShardsInBothEncodings(String request) {
        CommandSpec command = Objects.requireNonNull(CommandCatalogue.ofRedis(request.split(" ", 2)[0]));

        assertThat(CommandShards.maskOf(command.keys(), TestRespArguments.of(request)))
                .isEqualTo(mask("a", "b"));
        assertThat(shardsOf("redis.call", "{'args':['" + request.replace(" ", "','") + "']}"))
                .isEqualTo(new CommandShards(mask("a", "b"), /* isExact= */ true));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        stream.ack   | {'room':'a','group':'b'} | a
        jobs.run     | {'type':'{a}mail'}       | a
        jobs.cancel  | {'id':'{a}mail:k'}       | a
        jobs.run     | {'type':'mail'}          | {logs}
        jobs.get_run | {'id':'{a}nightly@1'}    | {logs}
        """)
    void consumerGroupIsStoredWithItsRoomAndJobWithItsType(String command, String payload, String name) {
        assertThat(shardsOf(command, payload)).isEqualTo(new CommandShards(mask(name), /* isExact= */ true));
    }

    @Test
    void binaryNameIsHashedAsItsBytes() {
        byte[] key = {(byte) 0xff, 0};
        ObjectNode payload = JsonNodeFactory.instance.objectNode().put("key", key);

        assertThat(CommandShards.of(CommandCatalogue.get("kv.get"), JsonObjectReader.of(payload)))
                .isEqualTo(new CommandShards(1L << HashSlots.shardOf(key), /* isExact= */ true));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        script.eval     | {'script':'return 1','keys':['a']}
        group.commit    | {'group_id':'a'}
        stream.delete   | {'room':'a'}
        kv.mget         | {'keys':['a',1]}
        key.rename      | {'source':'a'}
        redis.call      | {'args':['eval','return 1',1,'a']}
        redis.call      | {'args':['SORT','a','BY','b*']}
        transaction.run | {'commands':[{'command':'transaction.require','payload':{'group_id':'a'}}]}
        transaction.run | {'commands':[{'command':'topic.publish','payload':{'topic':'b'}}],'watch':{'a':1}}
        transaction.run | {'commands':[{'command':'pubsub.publish','payload':{'topic':'b'}}],'watch':{'a':1}}
        """)
    void requestThatCanUseFurtherShardsIsRoutedByItsNamesAndOrderedAgainstAllShards(String command, String payload) {
        CommandShards shards = shardsOf(command, payload);

        assertThat(shards).isEqualTo(new CommandShards(mask("a"), /* isExact= */ false));
        assertThat(shards.possibleShards()).isEqualTo(-1L);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
        kv.flushall       | {}
        queue.list        | {}
        script.flush      | {}
        server.mcp        | {}
        jobs.run          | {}
        topic.publish     | {'topic':'a'}
        kv.set            | {'key':'a','value':'x','client_id':'c'}
        hash.len          | {'key':{'value_base64':'YQ==','encoding':'base64'}}
        redis.call        | {'args':[]}
        redis.call        | {'args':{'GET':'a'}}
        redis.call        | {'args':['PING']}
        redis.call        | {'args':['GEORADIUS','a',0,0,1,'km',{'value_base64':'U1RPUkU=','encoding':'base64'},'b']}
        transaction.watch | {'keys':['a']}
        transaction.run   | {'commands':[]}
        transaction.run   | {'commands':[5,{'command':'no.such','payload':{'key':'a'}}]}
        """)
    void requestWithoutReadableNamesHasUnknownShards(String command, String payload) {
        assertThat(shardsOf(command, payload)).isEqualTo(CommandShards.UNKNOWN);
    }

    @ParameterizedTest
    @ValueSource(strings = {"pubsub.publish", "subscription.credit", "connection.cancel", "info"})
    void commandWithoutDataUsesNoShard(String command) {
        assertThat(shardsOf(command, "{'topic':'a'}")).isEqualTo(CommandShards.NONE);
    }

    /** A handler prefers the first name of a field, so an alias can never replace a key that gave an exact mask. */
    @Test
    void everyKeyOfATranslatedCommandIsDeclaredUnderItsFirstName() {
        assertThat(RespCommandMappings.ALL).isNotEmpty();
        for (RespCommandMapping mapping : RespCommandMappings.ALL) {
            List<String> keyFields = mapping.fields().stream()
                    .filter(field -> field.type() == RespArgumentType.KEY || field.type() == RespArgumentType.KEYS)
                    .map(field -> field.names().getFirst())
                    .toList();
            assertThat(CommandShards.nameArguments(CommandCatalogue.get(mapping.name())))
                    .as(mapping.name())
                    .extracting(CommandSpec.ResourceArgument::argument)
                    .hasSameElementsAs(keyFields);
        }
    }
}
