package dev.coracle.cli;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** The command {@code tls}, which creates a cluster's shared TLS file. */
@Command(
        name = "tls",
        description = "Creates the TLS file for a cluster.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "COMMAND")
final class TlsCommand {
    @Spec
    private CommandSpec spec;

    @Command(
            name = "init",
            description =
                    "Writes a new private key and certificate to a file that only you can read. Everyone with this file has full access to the cluster.",
            footer = {"", "Example:", "  coracle tls init cluster.pem --host store.example.com"},
            mixinStandardHelpOptions = true)
    int init(
            @Parameters(paramLabel = "FILE", description = "The file to create. It must not exist.") Path file,
            @Option(
                            names = "--host",
                            paramLabel = "NAME",
                            split = ",",
                            description =
                                    "Further host names or IP addresses at which etcd's clients reach the members, besides localhost. A name may begin with '*.'.")
                    @Nullable
                    List<String> hosts)
            throws InterruptedException {
        String reason;
        try {
            TlsFileGenerator.create(file, hosts == null ? List.of() : hosts);
            spec.commandLine()
                    .getOut()
                    .println(
                            "Created " + file
                                    + ". Keep it secret, and give it to all members and clients with --tls-file, coracle.tls-file or tlsFile().");
            return ExitCode.OK;
        } catch (IllegalArgumentException e) {
            throw new ParameterException(spec.subcommands().get("init"), "--host: " + e.getMessage(), e);
        } catch (FileAlreadyExistsException e) {
            reason = "it already exists; choose another name";
        } catch (NoSuchFileException e) {
            reason = "the directory of " + e.getFile() + " does not exist; create it first";
        } catch (AccessDeniedException e) {
            reason = "permission denied for " + e.getFile();
        } catch (IOException | GeneralSecurityException e) {
            reason = String.valueOf(e.getMessage());
        }
        spec.commandLine().getErr().println("coracle: cannot create " + file + ": " + reason);
        return ExitCode.SOFTWARE;
    }
}
