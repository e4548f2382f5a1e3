// Prints the TypeScript SDK's declarations and doc comments as JSON. tests/sdk/reference_test.go defines the format, and
// turns it into docs/reference/sdk-typescript.md.
/// <reference types="node" />
import path from 'node:path';
import { Application, Comment, ReflectionKind } from 'typedoc';

/** @import { CommentDisplayPart, DeclarationReflection, ParameterReflection, SomeType } from 'typedoc' */

/** @param {CommentDisplayPart[] | undefined} parts */
function textOf(parts) {
  return Comment.combineDisplayParts(parts).trim();
}

/** @param {DeclarationReflection | ParameterReflection} member a field or a parameter */
function describeMember({ name, flags, type, comment, defaultValue }) {
  const isOptional = flags.isOptional || defaultValue !== undefined;

  return { name: isOptional ? `${name}?` : name, type: String(type), doc: textOf(comment?.summary) };
}

/** @param {DeclarationReflection} declaration a function, a method or a constructor */
function describeFunction(declaration) {
  const [{ name, parameters = [], type, comment }] = declaration.signatures ?? [];
  const isConstructor = declaration.kindOf(ReflectionKind.Constructor);
  const members = parameters.map(describeMember);

  return {
    name,
    doc: textOf(comment?.summary),
    signature: {
      start: isConstructor ? `new ${name}(` : `${name}(`,
      parameters: members.map((member) => `${member.name}: ${member.type}`),
      end: isConstructor ? ')' : `): ${type}`,
    },

    // Nearly every method has CallOptions, so the page's introduction explains them.
    parameters: members.filter((member) => member.type !== 'CallOptions'),
    result: isConstructor || String(type) === 'Promise<void>' ? null : { type: String(type), doc: textOf(comment?.getTag('@returns')?.content) },
    example: textOf(comment?.getTag('@example')?.content).replace(/^```ts\n|\n```$/g, ''),
  };
}

/** @param {DeclarationReflection} declaration a method of another class than the client */
function describeMethod(declaration) {
  const { name, doc, signature } = describeFunction(declaration);

  return { name, type: `(${signature.parameters.join(', ')}${signature.end}`, doc };
}

/**
 * Returns the definition of a type alias, with the parts of a long union or intersection on separate lines.
 * @param {string} name
 * @param {SomeType} type
 */
function define(name, type) {
  const line = `type ${name} = ${type};`;
  if (line.length <= 76) return line;
  if (type.type !== 'union' && type.type !== 'intersection') return `type ${name} =\n  ${type};`;

  const operator = type.type === 'union' ? '|' : '&';

  return `type ${name} =${type.types.map((part) => `\n  ${operator} ${part}`).join('')};`;
}

/** @param {DeclarationReflection} declaration */
function describe(declaration) {
  if (declaration.kindOf(ReflectionKind.Function)) return [describeFunction(declaration)];

  const { name, type, comment } = declaration;
  const doc = textOf(comment?.summary);

  if (name === 'Herald') {
    const [constructor, ...methods] = (declaration.children ?? []).map(describeFunction);

    return [{ ...constructor, doc }, ...methods];
  }

  // Error has a name, and HeraldError only sets it.
  const fields = declaration.getChildrenByKind(ReflectionKind.Property).filter((field) => !field.overwrites);

  // Programs don't call a method whose name is a symbol.
  const methods = declaration.getChildrenByKind(ReflectionKind.Method).filter((method) => !method.name.startsWith('['));

  return [{ name, doc, definition: type && define(name, type), fields: fields.map(describeMember), methods: methods.map(describeMethod) }];
}

const app = await Application.bootstrapWithPlugins({ options: path.join(import.meta.dirname, 'typedoc.json') });
const project = await app.convert();
if (!project?.children) throw new Error('TypeDoc could not read the SDK');

console.log(JSON.stringify(project.children.map(describe).flat()));
