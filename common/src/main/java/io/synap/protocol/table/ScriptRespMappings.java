package io.synap.protocol.table;

import static io.synap.protocol.command.CommandRoute.post;
import static io.synap.protocol.command.JsonType.STRING;
import static io.synap.protocol.table.CommonCollectionFields.KEYS;
import static io.synap.protocol.table.RespCommandMapping.echo;
import static io.synap.protocol.table.RespCommandMapping.ifGiven;
import static io.synap.protocol.table.RespCommandMapping.lengthOf;
import static io.synap.protocol.table.RespCommandMapping.mapping;
import static io.synap.protocol.table.RespCommandMapping.withoutEffect;
import static io.synap.protocol.table.RespCommandMapping.word;

import io.synap.protocol.command.JsonType;
import io.synap.protocol.table.RespCommandMapping.Argument;
import io.synap.protocol.table.RespCommandMapping.Result;
import java.util.List;

/** Maps the JSON commands on scripts to Redis commands. Immutable. */
final class ScriptRespMappings {
    private static final Argument SCRIPT = RespArgumentType.TEXT.named("script", "The source in Lua.");
    private static final Argument ARGS = RespArgumentType.VALUES.named("args", "The values of ARGV.");
    private static final Argument SHA1 = RespArgumentType.TEXT.named("sha1", "The SHA-1 of the script.");

    private static final RespCommandMapping.Part TIMEOUT_MS = withoutEffect("timeout_ms", JsonType.INTEGER);
    private static final Result RESULT = RespReplyConversion.VALUE.named("result", "What the script has returned.");
    private static final Result SHA1_RESULT = RespReplyConversion.DIGEST.named("sha1", "The SHA-1 of the script.");
    private static final Argument HASHES = RespArgumentType.VALUES.named("hashes", "The SHA-1 of each script.");
    private static final Result EXISTS =
            RespReplyConversion.FLAGS.named("exists", "Whether the server knows each script.");

    static final List<RespCommandMapping> ALL = List.of(
            mapping("script.eval", "EVAL", SCRIPT, lengthOf(KEYS), ifGiven(KEYS), ifGiven(ARGS), TIMEOUT_MS)
                    .returns(RESULT, SHA1_RESULT)
                    .route(post("/api/v1/scripts/eval"))
                    .route(post("/script/eval").compatible()),
            mapping("script.evalsha", "EVALSHA", SHA1, lengthOf(KEYS), ifGiven(KEYS), ifGiven(ARGS), TIMEOUT_MS)
                    .returns(RESULT, echo(SHA1))
                    .route(post("/api/v1/scripts/evalsha"))
                    .route(post("/script/evalsha").compatible()),
            mapping("script.eval_ro", "EVAL_RO", SCRIPT, lengthOf(KEYS), ifGiven(KEYS), ifGiven(ARGS))
                    .returns(RESULT, SHA1_RESULT),
            mapping("script.load", "SCRIPT", word("LOAD"), SCRIPT)
                    .returns(RespReplyConversion.VALUE.named("sha1", STRING, "The SHA-1 of the script."))
                    .route(post("/api/v1/scripts"))
                    .route(post("/script/load").compatible()),
            mapping("script.exists", "SCRIPT", word("EXISTS"), HASHES)
                    .returns(EXISTS)
                    .route(post("/script/exists").compatible()));

    private ScriptRespMappings() {}
}
