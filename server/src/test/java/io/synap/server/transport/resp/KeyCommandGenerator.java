package io.synap.server.transport.resp;

import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/** Random commands on a few keys of several types, in three databases. Two of the names are in one shard. */
public final class KeyCommandGenerator {
    private static final List<String> NAMES = List.of("a", "{a}near", "b", "c");
    private static final List<String> COMMANDS = List.of(
            "SELECT #",
            "SELECT #",
            "SWAPDB # #",
            "MOVE @ #",
            "COPY @ @ DB #",
            "COPY @ @ DB # REPLACE",
            "RENAME @ @",
            "RENAMENX @ @",
            "XADD @ % correlation_id c",
            "XADD @ % f v",
            "XADD @ % f v",
            "XGROUP CREATE @ g 0 MKSTREAM",
            "XTRIM @ MAXLEN 3",
            "XREADGROUP GROUP g c COUNT 1 STREAMS @ >",
            "XPENDING @ g",
            "XRANGE @ - +",
            "SET @ v",
            "SET @ w NX",
            "SET @ x XX KEEPTTL",
            "GET @",
            "APPEND @ v",
            "MSET @ v @ w",
            "MSETNX @ v @ w",
            "RPUSH @ %",
            "LRANGE @ 0 -1",
            "HSET @ f %",
            "HGET @ f",
            "DEL @",
            "EXPIREAT @ 410244480#",
            "EXPIREAT @ 410244480# GT",
            "PERSIST @",
            "EXPIRETIME @",
            "TYPE @",
            "DBSIZE",
            "KEYS *");

    private final SplittableRandom random;
    private int ids;

    public KeyCommandGenerator(SplittableRandom random) {
        this.random = random;
    }

    public String[] next() {
        String command = random.nextInt(200) == 0 ? "FLUSHDB" : COMMANDS.get(random.nextInt(COMMANDS.size()));
        return Arrays.stream(command.split(" "))
                .map(word -> word.replace("@", NAMES.get(random.nextInt(NAMES.size())))
                        .replace("#", "" + random.nextInt(3))
                        .replace("%", ++ids + "-1"))
                .toArray(String[]::new);
    }
}
