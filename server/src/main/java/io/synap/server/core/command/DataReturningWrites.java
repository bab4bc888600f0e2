package io.synap.server.core.command;

import io.synap.protocol.command.CommandSpec;
import java.util.Set;

/** The commands that can change data and return it. They are executed only while there is memory for replies. Stateless. */
final class DataReturningWrites {
    private static final Set<String> NAMES = Set.of("""
        GETSET GETDEL GETEX HGETDEL HGETEX SPOP ZPOPMIN ZPOPMAX ZMPOP BZPOPMIN BZPOPMAX BZMPOP SORT GEORADIUS GEORADIUSBYMEMBER
        LPOP RPOP LMPOP LMOVE RPOPLPUSH BLPOP BRPOP BLMPOP BLMOVE BRPOPLPUSH XREADGROUP XCLAIM XAUTOCLAIM QRECEIVE QCONSUME
        EXEC EVAL EVALSHA EVAL_RO EVALSHA_RO FCALL FCALL_RO
        stream.receive list.lpop list.rpop list.rpoplpush list.move list.blpop list.brpop list.bmove set.pop
        sortedset.zpopmin sortedset.zpopmax sortedset.bzpopmin sortedset.bzpopmax
        script.eval script.evalsha redis.call transaction.run transaction.exec
        """.split("\\s+"));

    private DataReturningWrites() {}

    static boolean contains(CommandSpec command) {
        return NAMES.contains(command.redisName()) || NAMES.contains(command.name());
    }
}
