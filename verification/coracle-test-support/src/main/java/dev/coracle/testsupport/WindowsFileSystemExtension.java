package dev.coracle.testsupport;

import java.lang.reflect.Field;
import java.nio.file.Path;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.io.TempDir;

/**
 * A JUnit extension that makes a test's {@link TempDir} directories enforce the documented file restrictions of
 * Windows. The files are still stored on the real disk. On Windows itself, this extension does nothing.
 */
public final class WindowsFileSystemExtension implements BeforeEachCallback {
    /** Creates the extension. JUnit calls this constructor. */
    public WindowsFileSystemExtension() {}

    @Override
    public void beforeEach(ExtensionContext context) throws IllegalAccessException {
        if (OS.WINDOWS.isCurrentOs()) {
            return;
        }
        WindowsFileSystem files = new WindowsFileSystem();
        Object test = context.getRequiredTestInstance();
        for (Class<?> type = test.getClass(); type != null; type = type.getSuperclass()) {
            for (Field field : type.getDeclaredFields()) {
                if (field.isAnnotationPresent(TempDir.class)) {
                    field.setAccessible(true);
                    field.set(test, files.wrap((Path) field.get(test)));
                }
            }
        }
    }
}
