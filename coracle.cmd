@echo off
rem Runs Coracle's command line on Windows: coracle --help
rem Status 3: no Java, or a checkout that is not built. Any other is the command's.
setlocal DisableDelayedExpansion

set "jar=%~dp0coracle-cli.jar"
if exist "%jar%" goto java

rem A checkout. The commands that test Coracle itself are in the lab.
set "module=coracle-cli"
set "folder=%~dp0"
for %%c in (simulate torture conformance) do if "%~1"=="%%c" set "module=coracle-lab"
if "%~1"=="bench" if "%~2"=="core" set "module=coracle-lab"
if "%module%"=="coracle-lab" set "folder=%~dp0verification\"
set "jar=%folder%%module%\target\%module%.jar"
if not exist "%jar%" goto unbuilt

:java
set "java=%JAVA_HOME%\bin\java.exe"
if not defined JAVA_HOME goto search
if exist "%java%" goto run

:search
set "java=java.exe"
java.exe -version >nul 2>nul
if errorlevel 1 goto nojava

:run
rem Most commands end before the optimizing compiler pays off.
set "compiler="
for %%c in (cluster entities locks tls -h --help -V --version) do if "%~1"=="%%c" set "compiler=-XX:TieredStopAtLevel=1"
for %%c in (backup check-backup restore restore-groups recover export import) do if "%~2"=="%%c" set "compiler="
rem The JVM's own warnings would go to the standard output, which may be a backup.
"%java%" %compiler% -Xlog:all=off:stdout -Xlog:all=warning:stderr -XX:+DisplayVMOutputToStderr -jar "%jar%" %*
exit /b %errorlevel%

:unbuilt
echo coracle: build it first, and again after each change: mvn -DskipTests -pl :%module% -am package 1>&2
exit /b 3

:nojava
echo coracle: needs Java of version 17 or later and found none. Install one or set JAVA_HOME. 1>&2
exit /b 3
