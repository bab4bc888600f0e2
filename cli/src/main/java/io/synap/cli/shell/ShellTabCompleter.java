package io.synap.cli.shell;

import java.util.ArrayList;
import java.util.List;
import org.jline.reader.Candidate;
import org.jline.reader.Completer;
import org.jline.reader.LineReader;
import org.jline.reader.ParsedLine;
import picocli.AutoComplete;
import picocli.CommandLine.Model.CommandSpec;

/** Completes commands and options. Thread-safe. */
record ShellTabCompleter(CommandSpec commands) implements Completer {
    @Override
    public void complete(LineReader reader, ParsedLine line, List<Candidate> candidates) {
        String[] words = line.words().toArray(String[]::new);
        List<CharSequence> suffixes = new ArrayList<>();
        int _ = AutoComplete.complete(commands, words, line.wordIndex(), line.wordCursor(), line.cursor(), suffixes);
        String typed = line.word().substring(0, line.wordCursor());
        for (CharSequence suffix : suffixes) {
            candidates.add(new Candidate(typed + suffix));
        }
    }
}
