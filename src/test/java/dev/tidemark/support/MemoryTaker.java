package dev.tidemark.support;

import com.sun.tools.attach.VirtualMachine;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;

/** Takes memory within a server that runs, as a fault of its own would: loaded into its JVM as an agent. */
public final class MemoryTaker {
    private MemoryTaker() {}

    /** Fills the heap, piece by piece, and tells nobody of the errors that it gets. */
    public static void fillHeap(Path dir, long pid) throws Exception {
        load(dir, pid, "heap");
    }

    /** Lets a thread die that asks for more memory outside the heap than there may be. */
    public static void askForTooMuchOutside(Path dir, long pid) throws Exception {
        load(dir, pid, "outside");
    }

    private static void load(Path dir, long pid, String what) throws Exception {
        Manifest manifest = new Manifest();
        manifest.getMainAttributes().put(Attributes.Name.MANIFEST_VERSION, "1.0");
        manifest.getMainAttributes().put(new Attributes.Name("Agent-Class"), MemoryTaker.class.getName());
        Path agent = dir.resolve("memory-taker.jar");
        String file = MemoryTaker.class.getName().replace('.', '/') + ".class";
        try (OutputStream out = Files.newOutputStream(agent);
                JarOutputStream jar = new JarOutputStream(out, manifest);
                var bytes = MemoryTaker.class.getResourceAsStream("/" + file)) {
            jar.putNextEntry(new JarEntry(file));
            bytes.transferTo(jar);
        }
        VirtualMachine machine = VirtualMachine.attach(Long.toString(pid));
        try {
            machine.loadAgent(agent.toAbsolutePath().toString(), what);
        } finally {
            machine.detach();
        }
    }

    /** Called by the JVM that it is loaded into. */
    public static void agentmain(String what) {
        Thread thread = new Thread(what.equals("heap") ? MemoryTaker::fill : MemoryTaker::ask, "memory-taker");
        thread.setDaemon(true);
        thread.start();
    }

    private static void ask() {
        ByteBuffer unused = ByteBuffer.allocateDirect(Integer.MAX_VALUE);
    }

    @SuppressWarnings("ModifiedButNotUsed") // to be in the way is its use
    private static void fill() {
        List<byte[]> taken = new ArrayList<>();
        while (true) {
            try {
                taken.add(new byte[10_000]);
            } catch (OutOfMemoryError quiet) {
                Thread.onSpinWait();
            }
        }
    }
}
