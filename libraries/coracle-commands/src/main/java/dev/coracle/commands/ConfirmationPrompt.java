package dev.coracle.commands;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** Asks the user to confirm a destructive operation. */
final class ConfirmationPrompt {
    private static final int GRACE_SECONDS = 10;

    private ConfirmationPrompt() {}

    /**
     * Waits ten seconds before a destructive operation, so that a user at a terminal can cancel it with Ctrl-C. Returns
     * immediately if {@code yes} is set or there is no terminal. This method waits instead of prompting, because a
     * prompt would block scripts that run at a terminal without {@code --yes}.
     */
    @SuppressWarnings("SystemConsoleNull") // On Java 22-24 the console is never null, so scripts wait too.
    static void allowCancel(PrintWriter out, boolean yes) {
        out.flush();
        if (yes || System.console() == null) {
            return;
        }
        out.println("Starting in " + GRACE_SECONDS + " s. Press Ctrl-C to cancel; --yes skips this delay.");
        out.flush();
        try {
            TimeUnit.SECONDS.sleep(GRACE_SECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandFailedException("nothing was changed: the command was interrupted");
        }
    }

    /**
     * Prints a question and returns the next line of standard input, or null if there is none. The answer may come from
     * a pipe.
     */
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
     * Asks the user to confirm by typing the directory's name, and fails the command if the answer does not match.
     *
     * @param what a sentence that describes what will happen
     * @param yes whether the user has already confirmed with {@code --yes}
     */
    static void require(String what, Path directory, boolean yes) {
        require(
                what,
                "the directory's name",
                String.valueOf(directory.toAbsolutePath().normalize().getFileName()),
                yes);
    }

    /**
     * Asks the user to confirm by typing {@code name}, and fails the command if the answer does not match. The prompt
     * describes the name as {@code subject}.
     */
    static void require(String what, String subject, String name, boolean yes) {
        if (yes) {
            return;
        }
        String answer = ask(what + " Type " + subject + ", " + name + ", to continue:" + System.lineSeparator());
        if (answer == null) {
            throw new CommandFailedException(
                    "nothing was changed: no confirmation was given. Pass --yes if you are sure");
        }
        if (!answer.strip().equals(name)) {
            throw new CommandFailedException("nothing was changed: \"" + answer.strip() + "\" is not " + name);
        }
    }
}
