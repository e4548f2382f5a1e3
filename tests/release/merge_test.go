package release

import (
	"go/token"
	"go/types"
	"iter"
	"strings"
)

// merge copies the API of several packages of Herald into one package, with names such as
// "Herald/broker.Options". apidiff follows a type to its new name only within a package; of a type from
// another package it compares the name alone. After merge, a type that moves behind an alias is
// no change, and a change to an internal type that the API exposes is one.
func merge(packages []*types.Package) *types.Package {
	m := merger{into: types.NewPackage("herald", "herald"), copies: map[types.Type]types.Type{}}
	for _, p := range packages {
		for _, name := range p.Scope().Names() {
			if o := p.Scope().Lookup(name); o.Exported() {
				m.into.Scope().Insert(m.object(o))
			}
		}
	}
	return m.into
}

type merger struct {
	into   *types.Package
	copies map[types.Type]types.Type // of named types and type parameters
}

func isOurs(p *types.Package) bool { return p != nil && strings.HasPrefix(p.Path(), "herald/") }

// mergedName begins with a capital letter if other modules can write the name.
func mergedName(o types.Object) string {
	name := o.Pkg().Path() + "." + o.Name()
	if o.Exported() && !strings.Contains(name, "/internal/") {
		return "H" + name[1:]
	}
	return name
}

func (m merger) object(o types.Object) types.Object {
	name := mergedName(o)
	switch o := o.(type) {
	case *types.Const:
		return types.NewConst(token.NoPos, m.into, name, m.copy(o.Type()), o.Val())
	case *types.Var:
		return types.NewVar(token.NoPos, m.into, name, m.copy(o.Type()))
	case *types.Func:
		return types.NewFunc(token.NoPos, m.into, name, m.signature(o.Signature(), nil))
	}
	alias, ok := o.Type().(*types.Alias)
	if !ok {
		return m.copy(o.Type()).(*types.Named).Obj()
	}
	target := types.Unalias(alias)
	if named, ok := target.(*types.Named); ok && alias.TypeParams().Len() > 0 && alias.TypeParams().Len() == named.TypeParams().Len() {
		target = named.Origin() // type A[T any] = B[T]
	}
	return types.NewTypeName(token.NoPos, m.into, name, m.copy(target))
}

func (m merger) copy(t types.Type) types.Type {
	t = types.Unalias(t)
	if c := m.copies[t]; c != nil {
		return c
	}
	switch t := t.(type) {
	case *types.Pointer:
		return types.NewPointer(m.copy(t.Elem()))
	case *types.Slice:
		return types.NewSlice(m.copy(t.Elem()))
	case *types.Array:
		return types.NewArray(m.copy(t.Elem()), t.Len())
	case *types.Map:
		return types.NewMap(m.copy(t.Key()), m.copy(t.Elem()))
	case *types.Chan:
		return types.NewChan(t.Dir(), m.copy(t.Elem()))
	case *types.Signature:
		return m.signature(t, nil)
	case *types.Struct:
		var tags []string
		for i := range t.NumFields() {
			tags = append(tags, t.Tag(i))
		}
		return types.NewStruct(each(t.Fields(), m.variable), tags)
	case *types.Interface:
		return types.NewInterfaceType(each(t.ExplicitMethods(), func(f *types.Func) *types.Func {
			return types.NewFunc(token.NoPos, m.into, f.Name(), m.signature(f.Signature(), nil))
		}), each(t.EmbeddedTypes(), m.copy))
	case *types.Union:
		return types.NewUnion(each(t.Terms(), func(term *types.Term) *types.Term { return types.NewTerm(term.Tilde(), m.copy(term.Type())) }))
	case *types.TypeParam:
		c := types.NewTypeParam(types.NewTypeName(token.NoPos, m.into, t.Obj().Name(), nil), nil)
		m.copies[t] = c
		c.SetConstraint(m.copy(t.Constraint()))
		return c
	case *types.Named:
		return m.named(t)
	}
	return t
}

func (m merger) named(t *types.Named) types.Type {
	if t.TypeArgs().Len() > 0 {
		instance, _ := types.Instantiate(nil, m.copy(t.Origin()), each(t.TypeArgs().Types(), m.copy), false) // only validation fails
		return instance
	}
	if !isOurs(t.Obj().Pkg()) {
		return t
	}
	c := types.NewNamed(types.NewTypeName(token.NoPos, m.into, mergedName(t.Obj()), nil), nil, nil)
	m.copies[t] = c
	c.SetTypeParams(m.typeParams(t.TypeParams()))
	c.SetUnderlying(m.copy(t.Underlying()))
	for f := range t.Methods() {
		c.AddMethod(types.NewFunc(token.NoPos, m.into, f.Name(), m.signature(f.Signature(), f.Signature().Recv())))
	}
	return c
}

func (m merger) signature(s *types.Signature, receiver *types.Var) *types.Signature {
	if receiver != nil {
		receiver = m.variable(receiver)
	}
	return types.NewSignatureType(receiver, m.typeParams(s.RecvTypeParams()), m.typeParams(s.TypeParams()),
		types.NewTuple(each(s.Params().Variables(), m.variable)...), types.NewTuple(each(s.Results().Variables(), m.variable)...), s.Variadic())
}

func (m merger) variable(v *types.Var) *types.Var {
	if v.IsField() {
		return types.NewField(token.NoPos, m.into, v.Name(), m.copy(v.Type()), v.Embedded())
	}
	return types.NewParam(token.NoPos, m.into, v.Name(), m.copy(v.Type()))
}

func (m merger) typeParams(list *types.TypeParamList) []*types.TypeParam {
	return each(list.TypeParams(), func(p *types.TypeParam) *types.TypeParam { return m.copy(p).(*types.TypeParam) })
}

func each[T any](all iter.Seq[T], f func(T) T) (list []T) {
	for one := range all {
		list = append(list, f(one))
	}
	return list
}
