package dev.coracle.commands;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Asks before something is done that cannot be undone by the same command. */
final class Confirmation {
    private static final int GRACE_SECONDS = 10;

    private Confirmation() {}

    /** Gives a person at a terminal time to end the command. It asks nothing, since scripts run it without {@code --yes}, also at terminals. */
    @SuppressWarnings("SystemConsoleNull") // Java 22 to 24 always have a console, where a script merely waits.
    static void allowCancel(PrintWriter out, boolean yes) {
        out.flush();
        if (yes || System.console() == null) {
            return;
        }
        out.println("This begins in " + GRACE_SECONDS + " s. Press Ctrl-C to change nothing; --yes does not wait.");
        out.flush();
        try {
            TimeUnit.SECONDS.sleep(GRACE_SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandFailedException("nothing was changed: the command was interrupted");
        }
    }

    /** The line that the standard input has for an answer; null if there is none. A pipe may answer as well as a person. */
    private static @Nullable String ask(String question) {
        System.err.print(question);
        System.err.flush();
        try {
            return new BufferedReader(new InputStreamReader(System.in, Charset.defaultCharset())).readLine();
        } catch (IOException e) {
            return null;
        }
    }

    /**
     * Has the directory's name typed, or ends the command.
     *
     * @param what will happen, as a sentence
     * @param yes whether the user has agreed by an option
     */
    static void require(String what, Path directory, boolean yes) {
        require(
                what,
                "the directory's name",
                String.valueOf(directory.toAbsolutePath().normalize().getFileName()),
                yes);
    }

    /** The same for another name, which {@code subject} describes. */
    static void require(String what, String subject, String name, boolean yes) {
        if (yes) {
            return;
        }
        String answer = ask(what + " Type " + subject + ", " + name + ", to go on:" + System.lineSeparator());
        if (answer == null) {
            throw new CommandFailedException("nothing was changed: nobody answered. Say --yes if you are sure");
        }
        if (!answer.strip().equals(name)) {
            throw new CommandFailedException("nothing was changed: \"" + answer.strip() + "\" is not " + name);
        }
    }
}
