package io.synap.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.teavm.model.AnnotationReader;
import org.teavm.model.BasicBlock;
import org.teavm.model.ClassHolder;
import org.teavm.model.ClassHolderTransformer;
import org.teavm.model.ClassHolderTransformerContext;
import org.teavm.model.ClassReader;
import org.teavm.model.Instruction;
import org.teavm.model.MethodDescriptor;
import org.teavm.model.MethodHolder;
import org.teavm.model.MethodReader;
import org.teavm.model.MethodReference;
import org.teavm.model.ValueType;
import org.teavm.model.Variable;
import org.teavm.model.instructions.InvocationType;
import org.teavm.model.instructions.InvokeInstruction;
import org.teavm.model.instructions.StringConstantInstruction;

/** Runs in the compiler, and makes the code of Synap call the methods of {@link Substitutes} instead of the originals. */
public final class Substitution implements ClassHolderTransformer {
    private static final String SUBSTITUTES = "io.synap.console.Substitutes";
    private static final String FORMAT_TABLE = "io.synap.logs.parse.LogFormatTable";

    @Override
    public void transformClass(ClassHolder type, ClassHolderTransformerContext context) {
        if (!type.getName().startsWith("io.synap.") || type.getName().equals(SUBSTITUTES)) {
            return;
        }
        ClassReader substitutes = context.getHierarchy().getClassSource().get(SUBSTITUTES);
        for (MethodHolder method : type.getMethods()) {
            if (method.getProgram() == null) {
                continue;
            }
            for (BasicBlock block : method.getProgram().getBasicBlocks()) {
                for (Instruction each : block) {
                    if (each instanceof InvokeInstruction call
                            && call.getMethod().getClassName().equals(FORMAT_TABLE)
                            && call.getMethod().getName().equals("text")) {
                        inlineFormatTable(call);
                    } else if (each instanceof InvokeInstruction call) {
                        replaceConstructor(call);
                        redirect(call, substitutes);
                    }
                }
            }
        }
    }

    /** A script has no resources. The comments and the samples are left out. */
    private static void inlineFormatTable(InvokeInstruction call) {
        try (InputStream in = Substitution.class.getResourceAsStream("/io/synap/logs/parse/formats.txt")) {
            StringConstantInstruction table = new StringConstantInstruction();
            table.setConstant(
                    new String(in.readAllBytes(), UTF_8).replace("\r", "").replaceAll("(?m)^[#>=].*\n", ""));
            table.setReceiver(call.getReceiver());
            call.replace(table);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void replaceConstructor(InvokeInstruction call) {
        MethodReference called = call.getMethod();
        if (called.getClassName().equals(RuntimeException.class.getName()) && called.parameterCount() == 4) {
            // TeaVM lacks the constructor for an exception without a stack trace.
            call.setMethod(new MethodReference(RuntimeException.class, "<init>", String.class, void.class));
            call.setArguments(call.getArguments().getFirst());
        }
    }

    private static void redirect(InvokeInstruction call, ClassReader substitutes) {
        String named = call.getMethod().getClassName();
        // A call names the type of its variable, which for a stream can be a subclass.
        String owner = call.getMethod().getName().equals("readNBytes") ? InputStream.class.getName() : named;
        List<ValueType> signature = new ArrayList<>(List.of(call.getMethod().getSignature()));
        List<Variable> arguments = new ArrayList<>(call.getArguments());
        if (call.getInstance() != null) {
            signature.addFirst(ValueType.object(owner));
            arguments.addFirst(call.getInstance());
        }
        MethodReader substitute = substitutes.getMethod(
                new MethodDescriptor(call.getMethod().getName(), signature.toArray(ValueType[]::new)));
        AnnotationReader of =
                substitute == null ? null : substitute.getAnnotations().get(SUBSTITUTES + "$Of");
        if (substitute != null && of != null && of.getValue("value").getString().equals(owner)) {
            call.setType(InvocationType.SPECIAL);
            call.setInstance(null);
            call.setMethod(substitute.getReference());
            call.setArguments(arguments.toArray(Variable[]::new));
        }
    }
}
