// Bundles the pages and the manual, compresses them and writes them as one C++ file:
//
//   node build.mjs [OUTPUT.cc]
//
// Without an output it only tells the sizes. Fails if the first page would be too large.
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, dirname, extname } from 'node:path';
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { build } from 'esbuild';

const firstPageBytesMax = 60_000;
const types = {
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.json': 'application/json',
  '.css': 'text/css; charset=utf-8',
};

const folder = dirname(fileURLToPath(import.meta.url));

/** Returns all pages of the manual as one file, whose name changes with its content. */
function bundleManual() {
  const pages = {};
  for (const below of ['', 'docs/', 'docs/components/', 'docs/reference/'])
    for (const name of readdirSync(`${folder}/../${below}`).sort())
      if (name.endsWith('.md'))
        pages[below + basename(name, '.md')] = readFileSync(`${folder}/../${below}${name}`, 'utf8');
  const content = Buffer.from(JSON.stringify(pages));
  const hash = createHash('sha256').update(content).digest('hex').slice(0, 8);
  return { name: `manual-${hash}.json`, content };
}

const manual = bundleManual();
const options = {
  absWorkingDir: folder,
  entryNames: '[name]-[hash]',
  chunkNames: '[name]-[hash]',
  bundle: true,
  minify: true,
  format: 'esm',
  target: 'es2022',
  jsx: 'automatic',
  jsxImportSource: 'preact',
  outdir: 'assets',
  write: false,
  metafile: true,
  logLevel: 'warning',
};
// What runs in a thread of its own is a bundle of its own, whose name the pages have to know.
const { outputFiles: workers } = await build({ ...options, entryPoints: ['src/parts/place.ts'] });
const { outputFiles, metafile } = await build({
  ...options,
  entryPoints: ['src/main.tsx', 'src/style.css'],
  splitting: true,
  define: {
    placeScript: JSON.stringify(`assets/${basename(workers[0].path)}`),
    manualAsset: JSON.stringify(`assets/${manual.name}`),
  },
});

/** The name of the bundle that an entry point became. */
function bundleOf(entry) {
  const found = Object.entries(metafile.outputs).find(([, output]) => output.entryPoint === entry);
  return basename(found[0]);
}

const index = readFileSync(`${folder}/src/index.html`, 'utf8')
  .replace('{{script}}', bundleOf('src/main.tsx'))
  .replace('{{style}}', bundleOf('src/style.css'));
const files = [
  { name: 'index.html', content: Buffer.from(index) },
  manual,
  ...[...outputFiles, ...workers].map((file) => ({
    name: basename(file.path),
    content: file.contents,
  })),
].map((file) => ({ ...file, gzip: gzipSync(file.content, { level: 9 }) }));

const first = new Set(['index.html', bundleOf('src/main.tsx'), bundleOf('src/style.css')]);
for (const { path, kind } of metafile.outputs[`assets/${bundleOf('src/main.tsx')}`].imports)
  if (kind === 'import-statement') first.add(basename(path));
const firstBytes = files
  .filter((file) => first.has(file.name))
  .reduce((sum, file) => sum + file.gzip.length, 0);
if (firstBytes > firstPageBytesMax)
  throw new Error(`the first page takes ${firstBytes} bytes, more than ${firstPageBytesMax}`);

const output = process.argv[2];
if (output === undefined) {
  for (const file of files)
    console.log(`${file.name}: ${file.content.length} bytes, ${file.gzip.length} compressed`);
  console.log(`first page: ${firstBytes} bytes`);
} else {
  const arrays = files.map(
    (file, i) => `constexpr unsigned char file_${i}[] = {${file.gzip.join(',')}};`,
  );
  const entries = files.map(
    (file, i) => `    {"${file.name}", "${types[extname(file.name)]}", file_${i}},`,
  );
  writeFileSync(
    output,
    `// Generated from web/ by build.mjs.
#include "services/pages/page_files.h"

namespace alloy::pages {
namespace {

${arrays.join('\n')}

constexpr PageFile files[] = {
${entries.join('\n')}
};

}  // namespace

std::span<const PageFile> embedded_files() { return files; }

}  // namespace alloy::pages
`,
  );
}
