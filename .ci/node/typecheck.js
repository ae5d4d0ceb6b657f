// Checks the JSDoc types of the board in strict mode. tsc cannot exclude a file that a checked one
// imports, so this drops the diagnostics of the untyped modules.
import { readdirSync } from "node:fs";
import ts from "typescript";
import { untyped } from "./untyped.js";

const files = readdirSync("api/board").map((name) => "api/board/" + name).filter((file) => file.endsWith(".js") && !untyped.includes(file));
const program = ts.createProgram(files, {
  allowJs: true, checkJs: true, strict: true, noEmit: true, types: [],
  target: ts.ScriptTarget.ES2023, module: ts.ModuleKind.ES2022, moduleResolution: ts.ModuleResolutionKind.Bundler,
});
const diagnostics = files.flatMap((file) => ts.getPreEmitDiagnostics(program, program.getSourceFile(file)));
process.stderr.write(ts.formatDiagnostics(diagnostics, ts.createCompilerHost({})));
process.exitCode = diagnostics.length > 0 ? 1 : 0;
